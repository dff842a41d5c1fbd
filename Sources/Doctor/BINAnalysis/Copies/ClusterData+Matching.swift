package import BINMessages
package import BINReplica
import BINWire

// The one place that finds the copies of a record on different nodes. Records are the same if their `ClusterRecord.ID` is.

extension ClusterData {
    /// Calls `body` once for each contact, in the order of the first node that has it, until `body` returns false.
    /// - Parameters:
    ///   - aors: the only addresses of record; nil for all.
    ///   - seconds: the Unix time at which contacts must be valid; 0 includes expired ones.
    ///   - body: receives the store of the first copy, and the position in ``nodes`` and the handle of each copy.
    package func forEachContact(
        of aors: [AddressOfRecord]? = nil, at seconds: UInt64,
        _ body: (ContactStore, [(node: Int, handle: ContactHandle)]) -> Bool
    ) {
        let stores = nodes.map(\.contacts)
        var matched = stores.map { _ in ContactHandleSet() }
        var copies: [(node: Int, handle: ContactHandle)] = []
        func visit(_ handles: [ContactHandle], of index: Int, in store: ContactStore) -> Bool {
            for handle in handles where !matched[index].contains(handle) {
                copies.removeAll(keepingCapacity: true)
                copies.append((index, handle))
                for later in stores.indices.dropFirst(index + 1) {
                    guard
                        let twin = stores[later].twin(
                            of: handle, in: store, at: seconds, except: matched[later])
                    else { continue }
                    matched[later].insert(twin)
                    copies.append((later, twin))
                }
                guard body(store, copies) else { return false }
            }
            return true
        }
        guard let aors else {
            for (index, store) in stores.enumerated() where matched[index].count < store.count {
                guard visit(store.registered(at: seconds), of: index, in: store) else { return }
            }
            return
        }
        for aor in aors {
            for (index, store) in stores.enumerated() {
                let handles = store.addressOfRecord(aor.name, domain: aor.domain).map { Array(store.contacts(of: $0)) }
                let valid = (handles ?? []).filter { store.contact($0)?.isValid(at: seconds) == true }
                guard visit(valid, of: index, in: store) else { return }
            }
        }
    }

    /// Returns the copies of each dialog with the positions of their nodes, in the order of the first node that has it.
    package func dialogCopies(where isWanted: (Dialog) -> Bool = { _ in true }) -> [[(node: Int, dialog: Dialog)]] {
        var rows: [[(node: Int, dialog: Dialog)]] = []
        var places: [ClusterRecord.ID: Int] = [:]
        for (index, node) in nodes.enumerated() {
            for dialog in node.dialogs.handles.compactMap(node.dialogs.dialog) where isWanted(dialog) {
                let id = id(of: .dialog(dialog))
                if let place = places[id], rows[place].last?.node != index {
                    rows[place].append((index, dialog))
                } else {
                    places[id] = places[id] ?? rows.count
                    rows.append([(index, dialog)])
                }
            }
        }
        return rows
    }

    /// Returns the identity of a record on these nodes. Old releases give a dialog a number of their own (DL-18).
    func id(of record: ClusterRecord) -> ClusterRecord.ID {
        guard case .dialog(let dialog) = record, nodes.contains(where: { $0.dialogs.rules.lookUp != .id }) else {
            return record.id
        }
        return ClusterRecord.dialog(dialog.withoutNumber).id
    }
}

extension ContactStore {
    /// Returns a contact, and the node that sent its latest change.
    package func copyWithSender(of handle: ContactHandle) -> (contact: Contact, sender: Int32)? {
        guard let sender = contact(handle)?.sender else { return nil }
        return copy(of: handle).map { ($0, sender) }
    }

    /// Returns the valid contact that has the identity of one in another store. It compares bytes, and makes no strings.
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
