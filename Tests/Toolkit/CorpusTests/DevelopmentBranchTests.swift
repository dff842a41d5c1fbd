import BINMessages
import BINReplica
import BINWire
import Testing

struct DevelopmentBranchTests {
    @Test func `a follower that was told no release keeps the calls of the development branch`() throws {
        var follower = Follower(release: nil, seed: 1)
        follower.follow([.dialog])
        follower.keep(.dialog)
        var most = 0
        for packet in try Corpus.contents(of: "master/dialog-socktag").packets
        where packet.capability == ClusterRecord.Kind.dialog.capability {
            follower.receive(packet.bytes.span.bytes, packet.header, of: .dialog, from: 1)
            most = max(most, follower.replica.dialogs.count)
        }
        #expect(most > 0)
    }
}
