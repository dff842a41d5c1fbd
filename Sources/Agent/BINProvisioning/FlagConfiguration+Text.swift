package import BINGossip
import BINMessages

extension FlagConfiguration {
    /// Parses the name, preferred nodes and options of a flag, such as `nat-ping=1,2,3:quorum:back=60`.
    package init(parsing text: String) throws(ProvisioningError) {
        func fail(_ reason: String) -> ProvisioningError {
            ProvisioningError("'\(text)' is not a flag such as nat-ping=1,2,3:quorum: \(reason)")
        }
        guard let equals = text.firstIndex(of: "="), equals != text.startIndex else { throw fail("NAME= is missing") }
        let name = String(text[..<equals])
        guard name.utf8.count <= 64 else { throw fail("the name is longer than 64 bytes") }
        let parts = text[text.index(after: equals)...].split(separator: ":", omittingEmptySubsequences: false)
        let ids = parts[0].split(separator: ",", omittingEmptySubsequences: false).map { Int32($0) ?? 0 }
        guard ids.allSatisfy({ $0 > 0 && $0 < 65_536 }) else { throw fail("owners must be node ids from 1 to 65535") }
        guard Set(ids).count == ids.count else { throw fail("a node is listed twice") }
        guard ids.count <= 32 else { throw fail("more than 32 nodes are listed") }
        self.init(WireName(name), preferred: ids)
        for part in parts.dropFirst() {
            if part == "etcd" {
                isExternal = true
            } else if let policy = Policy(rawValue: String(part)) {
                self.policy = policy
            } else if part.hasPrefix("back="), let seconds = Double(part.dropFirst(5)), (0...86_400).contains(seconds) {
                handBack = .after(.seconds(seconds))
            } else {
                throw fail("'\(part)' is neither quorum, available, etcd nor back=SECONDS")
            }
        }
    }
}
