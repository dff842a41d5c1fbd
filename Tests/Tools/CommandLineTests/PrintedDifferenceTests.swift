import BINAnalysis
import BINCapture
import BINFormats
import BINMessages
import BINReplica
import BINWire
import Testing

@testable import opensips_bin

@Suite struct PrintedDifferenceTests {
    @Test func `a difference between nodes has dates as text, and seconds in JSON`() throws {
        let contacts = [1_797_505_306, 1_797_502_306].map {
            Contact(AddressOfRecord("alice"), uri: "sip:alice@h", expires: $0)
        }
        let nodes = contacts.map { contact in
            var copy = ExactCopy(release: nil)
            copy.insert(.contact(contact))
            return ClusterData.Node(id: 0, name: "", contacts: copy.replica.contacts, dialogs: copy.replica.dialogs)
        }
        let survey = Survey(
            of: .contact, in: ClusterData(nodes, at: CaptureTime(nanosecondsSinceEpoch: 0)), comparing: [.expires])
        let difference = try #require(survey.differences.first.flatMap { PrintedDifference($0, ["node 1", "node 2"]) })
        #expect(
            difference.text.hasSuffix(
                "expires: \(WallClock.local.text(secondsSinceEpoch: 1_797_505_306)) on node 1, "
                    + "\(WallClock.local.text(secondsSinceEpoch: 1_797_502_306)) on node 2"),
            "\(difference.text)")
        #expect(difference.json.text.contains(#""expires":{"node 1":1797505306,"node 2":1797502306}"#))
    }
}
