package import BINMessages
import BINReplica
import BINWire

extension [CapturedState] {
    /// Calls `body` with each registered contact once, until it returns false. The first node that has a contact gives it.
    /// - Parameter body: also receives the node that sent the contact, and the positions of the states that have it.
    package func forEachContact(_ body: (Contact, _ sender: Int32?, _ holders: [Int]) -> Bool) {
        let stores = map(\.replica.contacts)
        var listed = map { _ in ContactHandleSet() }
        var holders: [Int] = []
        for (index, store) in stores.enumerated() where listed[index].count < store.count {
            let seconds = ReplicaTime(self[index].time).seconds
            for handle in store.registered(at: seconds) where !listed[index].contains(handle) {
                guard let contact = store.copy(of: handle) else { continue }
                holders.removeAll(keepingCapacity: true)
                holders.append(index)
                for later in stores.indices.dropFirst(index + 1) {
                    guard let twin = stores[later].twin(of: handle, in: store, at: seconds, except: listed[later])
                    else { continue }
                    listed[later].insert(twin)
                    holders.append(later)
                }
                guard body(contact, store.contact(handle)?.sender, holders) else { return }
            }
        }
    }
}

extension ContactStore {
    /// Returns the registered contact with the same table, address of record, URI and Call-ID as one of another store.
    fileprivate func twin(
        of handle: ContactHandle, in other: ContactStore, at seconds: UInt64, except taken: ContactHandleSet
    ) -> ContactHandle? {
        guard let wanted = other.contact(handle), let owner = other.addressOfRecord(of: handle),
            let record = other.aor(owner), let table = other.domain(of: owner),
            let own = addressOfRecord(record.name, domain: table.utf8.span.bytes)
        else { return nil }
        for candidate in contacts(of: own) where !taken.contains(candidate) {
            guard let found = contact(candidate), found.isValid(at: seconds) else { continue }
            if found.uri.isEqual(wanted.uri), found.callID.isEqual(wanted.callID) { return candidate }
        }
        return nil
    }
}
