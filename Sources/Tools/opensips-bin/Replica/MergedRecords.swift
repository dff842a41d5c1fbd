import BINFormats

/// The records of several nodes. Each is listed once, with the nodes that have it.
struct MergedRecords {
    private(set) var records: [ListedRecord] = []
    private var indexes: [[String]: Int] = [:]

    /// - Parameter key: the texts that identify the record.
    mutating func add(_ record: @autoclosure () -> ListedRecord, key: [String], on node: String) {
        let index = indexes[key] ?? records.count
        if index == records.count {
            records.append(record())
            indexes[key] = index
        }
        records[index].holders.append(node)
    }
}
