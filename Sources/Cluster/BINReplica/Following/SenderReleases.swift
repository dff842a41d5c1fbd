package import BINMessages
package import BINWire

/// The releases of the nodes that send to a follower. Detection is slow, so it reads only packets that can tell more.
package struct SenderReleases: Sendable {
    private struct Sender {
        var possible = ReleaseSet.all
        var release = Release.newest
        /// The forms of headers that the detector has read.
        var forms: [Int] = []
        /// The number of packets that it has read since the release changed.
        var packets = 0
    }

    /// The release of the nodes that ``stated`` does not name; nil to detect it.
    package var common: Release?
    package var stated: [Int32: Release] = [:]
    /// The releases that servers have named on their management interfaces. Packets overrule them after an upgrade.
    private var named: [Int32: Release] = [:]
    private var senders: [Int32: Sender] = [:]
    /// Kept outside of `Sender`, because each packet copies that, and a detector is large.
    private var detectors: [Int32: ReleaseDetector] = [:]

    package init() {}

    /// Notes the release that a server names. A new one overrules the packets so far, which can be those of its former run.
    package mutating func note(named release: Release?, by node: Int32) {
        guard exchange(&named[node], with: release) != release, let release = release?.treatedAs else { return }
        if senders[node]?.possible.contains(release) == false { forget(node) }
    }

    /// Returns the releases that a node may run.
    package func possible(on node: Int32) -> ReleaseSet {
        let detected = senders[node]?.possible ?? .all
        let release = stated[node] ?? common ?? named[node].flatMap { detected.contains($0) ? $0 : nil }
        return release.map { ReleaseSet($0) } ?? detected
    }

    /// Returns the release in whose layouts a node can get records. Servers read those of earlier releases, so the oldest
    /// possible one is safe.
    /// - Parameter floor: the oldest release to assume while a later one is possible.
    package func safest(for node: Int32, from floor: Release = Release(3, 3, 0)) -> Release {
        let possible = possible(on: node).releases
        return possible.first { $0 >= floor } ?? possible.last ?? .newest
    }

    /// Returns whether many packets in a row have shown the same release.
    func isWellKnown(_ node: Int32) -> Bool { senders[node]?.packets ?? 0 >= 1000 }

    /// Forgets what was detected, because the node may have been replaced.
    package mutating func forget(_ node: Int32) { (senders[node], detectors[node]) = (nil, nil) }

    /// Returns the release in which to read a packet.
    /// - Parameter looksCloser: whether to examine the packet even if its header has a known form.
    package mutating func release(of node: Int32, _ bytes: RawSpan, _ header: PacketHeader, looksCloser: Bool)
        -> Release
    {
        if let release = stated[node] ?? common { return release }
        let form = Int(header.type) << 32 ^ Int(header.version) << 16 ^ Int(header.capability.length)
        if !looksCloser, let sender = senders[node], sender.forms.contains(form) { return sender.release }
        var sender = senders.removeValue(forKey: node) ?? Sender()
        var detector = detectors.removeValue(forKey: node) ?? ReleaseDetector()
        // The detector names only published releases. Packets that fit none of them come from the development branch.
        let published = detector.release(ofSenderOf: bytes, header)
        if let release = published ?? detector.releases.releases.first.flatMap({ $0.isInDevelopment ? $0 : nil }) {
            if release != sender.release { (sender.forms, sender.packets) = ([], 0) }
            sender.packets += 1
            (sender.release, sender.possible) = (release, detector.releases)
            if !sender.forms.contains(form) { sender.forms.append(form) }
        }
        if senders.count < ClustererLimits.nodes { (senders[node], detectors[node]) = (sender, detector) }
        return sender.release
    }
}
