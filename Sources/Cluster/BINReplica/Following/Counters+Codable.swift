import BINMessages

/// Counts by node id, as an object. Swift would write a flat list of ids and counts, which is still read.
private struct CodedCounts: Codable {
    let counts: [Int32: Int]

    init(_ counts: [Int32: Int]) { self.counts = counts }

    init(from decoder: any Swift.Decoder) throws {
        guard let object = try? [Int: Int](from: decoder), object.keys.allSatisfy({ Int32(exactly: $0) != nil }) else {
            counts = try [Int32: Int](from: decoder)
            return
        }
        counts = Dictionary(uniqueKeysWithValues: object.map { (Int32($0), $1) })
    }

    func encode(to encoder: any Swift.Encoder) throws {
        try Dictionary(uniqueKeysWithValues: counts.map { (Int($0), $1) }).encode(to: encoder)
    }
}

extension ProfileRecord: Codable {
    private enum CodingKeys: CodingKey {
        case profile, value, total, nodes, time
    }

    public init(from decoder: any Swift.Decoder) throws {
        let values = try decoder.container(keyedBy: CodingKeys.self)
        try self.init(
            profile: values.decode(String.self, forKey: .profile),
            value: values.decodeIfPresent(String.self, forKey: .value), total: values.decode(Int.self, forKey: .total),
            nodes: values.decode(CodedCounts.self, forKey: .nodes).counts,
            time: values.decode(ReplicaTime.self, forKey: .time))
    }

    public func encode(to encoder: any Swift.Encoder) throws {
        var values = encoder.container(keyedBy: CodingKeys.self)
        try values.encode(profile, forKey: .profile)
        try values.encodeIfPresent(value, forKey: .value)
        try values.encode(total, forKey: .total)
        try values.encode(CodedCounts(nodes), forKey: .nodes)
        try values.encode(time, forKey: .time)
    }
}

extension PipeRecord: Codable {
    private enum CodingKeys: CodingKey {
        case name, algorithm, limit, flags, total, nodes, time
    }

    public init(from decoder: any Swift.Decoder) throws {
        let values = try decoder.container(keyedBy: CodingKeys.self)
        try self.init(
            name: values.decode(String.self, forKey: .name),
            algorithm: values.decode(PipeAlgorithm.self, forKey: .algorithm),
            limit: values.decode(Int32.self, forKey: .limit), flags: values.decode(PipeFlags.self, forKey: .flags),
            total: values.decode(Int.self, forKey: .total),
            nodes: values.decode(CodedCounts.self, forKey: .nodes).counts,
            time: values.decode(ReplicaTime.self, forKey: .time))
    }

    public func encode(to encoder: any Swift.Encoder) throws {
        var values = encoder.container(keyedBy: CodingKeys.self)
        try values.encode(name, forKey: .name)
        try values.encode(algorithm, forKey: .algorithm)
        try values.encode(limit, forKey: .limit)
        try values.encode(flags, forKey: .flags)
        try values.encode(total, forKey: .total)
        try values.encode(CodedCounts(nodes), forKey: .nodes)
        try values.encode(time, forKey: .time)
    }
}
