package import BINMessages
import BINWire

/// The releases of the nodes that send to a follower. Detection is slow, so it reads only packets that can tell more.
package struct SenderReleases: Sendable {
    private struct Sender {
        var detector = ReleaseDetector()
        var possible = ReleaseSet.all
        var release = Release.newest
        /// The forms of headers that the detector has read.
        var forms: [Int] = []
    }

    /// The release of the nodes that ``stated`` does not name; nil to detect it.
    package var common: Release?
    package var stated: [Int32: Release] = [:]
    private var senders: [Int32: Sender] = [:]

    /// Returns the releases that a node may run.
    package func possible(on node: Int32) -> ReleaseSet {
        (stated[node] ?? common).map { ReleaseSet($0) } ?? senders[node]?.possible ?? .all
    }

    /// Forgets what was detected, because the node may have been replaced.
    package mutating func forget(_ node: Int32) { senders[node] = nil }

    /// Returns the release in which to read a packet.
    /// - Parameter looksCloser: whether to examine the packet even if its header has a known form.
    mutating func release(of node: Int32, _ bytes: RawSpan, _ header: PacketHeader, looksCloser: Bool) -> Release {
        if let release = stated[node] ?? common { return release }
        let form = Int(header.type) << 32 ^ Int(header.version) << 16 ^ Int(header.capability.length)
        if !looksCloser, let index = senders.index(forKey: node), senders.values[index].forms.contains(form) {
            return senders.values[index].release
        }
        var sender = senders.removeValue(forKey: node) ?? Sender()
        if let release = sender.detector.release(ofSenderOf: bytes, header) {
            if release != sender.release { sender.forms = [] }
            (sender.release, sender.possible) = (release, sender.detector.releases)
            if !sender.forms.contains(form) { sender.forms.append(form) }
        }
        if senders.count < ClustererLimits.nodes { senders[node] = sender }
        return sender.release
    }
}
