/// Some voters, and how many of them must grant a lease.
package struct Quorum: Hashable, Sendable {
    /// In ascending order.
    package let voters: [Int32]
    package let needed: Int

    package init(majorityOf voters: [Int32]) { self.init(voters.sorted(), voters.count / 2 + 1) }

    /// Creates the quorum that meets every majority of two or more nodes among the voters.
    init(allButOneOf voters: [Int32]) { self.init(voters.sorted(), Swift.max(voters.count / 2 + 1, voters.count - 1)) }

    private init(_ voters: [Int32], _ needed: Int) { (self.voters, self.needed) = (voters, needed) }

    package func isMet(by nodes: Set<Int32>) -> Bool { voters.count(where: nodes.contains) >= needed }

    /// The maximum number of quorums in a list.
    private static let mostInList = 16

    /// Reads a list such as `2:1,2,3;3:1,2,3,4,5` (GS-56); nil if it is empty or invalid.
    package static func list(_ bytes: some Collection<UInt8>) -> [Quorum]? {
        guard bytes.count <= 4096 else { return nil }
        var list: [Quorum] = []
        for item in String(decoding: bytes, as: UTF8.self).split(separator: ";") {
            let parts = item.split(separator: ":")
            guard parts.count == 2, let needed = Int(parts[0]), list.count < mostInList else { return nil }
            let words = parts[1].split(separator: ",")
            let voters = Set(words.compactMap { Int32($0) }.filter { $0 > 0 })
            guard voters.count == words.count, voters.count <= 32, needed > voters.count / 2, needed <= voters.count
            else { return nil }
            list.append(Quorum(voters.sorted(), needed))
        }
        return list.isEmpty ? nil : list
    }

    package static func text(of list: [Quorum]) -> [UInt8] {
        let items = list.map { "\($0.needed):" + $0.voters.map(String.init).joined(separator: ",") }
        return Array(items.joined(separator: ";").utf8)
    }
}
