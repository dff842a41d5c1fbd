/// A decoder of `Codable` that gives one field after the other. Nested containers continue the same sequence.
protocol FieldSupply: AnyObject, Swift.Decoder {
    func isAbsent(_ key: String) throws -> Bool
    func take<Value: Decodable>(_: Value.Type, _ key: String) throws -> Value

    /// Returns the case of an enum. Its synthesised `init(from:)` expects that as the only key.
    func caseKey<Key: CodingKey>(_: Key.Type) -> Key?

    /// Notes that the type cannot be sent, and returns the error that ends its `init(from:)`.
    func refuse(_ cause: String) -> any Error
}

extension CodingStopped {
    static let unkeyed = "it is coded as a list without keys"
}

extension FieldSupply {
    var codingPath: [any CodingKey] { [] }
    var userInfo: [CodingUserInfoKey: Any] { [:] }

    func container<Key: CodingKey>(keyedBy _: Key.Type) -> KeyedDecodingContainer<Key> {
        KeyedDecodingContainer(SuppliedFields<Self, Key>(supply: self))
    }

    func singleValueContainer() -> any SingleValueDecodingContainer { SuppliedValue(supply: self) }

    func unkeyedContainer() throws -> any UnkeyedDecodingContainer { throw refuse(CodingStopped.unkeyed) }
}

private struct SuppliedFields<Supply: FieldSupply, Key: CodingKey>: KeyedDecodingContainerProtocol {
    let supply: Supply

    var codingPath: [any CodingKey] { [] }
    var allKeys: [Key] { supply.caseKey(Key.self).map { [$0] } ?? [] }

    func contains(_ key: Key) -> Bool { true }

    func decodeNil(forKey key: Key) throws -> Bool { try supply.isAbsent(key.stringValue) }

    func decode<Value: Decodable>(_ type: Value.Type, forKey key: Key) throws -> Value {
        try supply.take(type, key.stringValue)
    }

    func nestedContainer<Inner: CodingKey>(keyedBy type: Inner.Type, forKey key: Key) -> KeyedDecodingContainer<Inner> {
        KeyedDecodingContainer(SuppliedFields<Supply, Inner>(supply: supply))
    }

    func nestedUnkeyedContainer(forKey key: Key) throws -> any UnkeyedDecodingContainer {
        try supply.unkeyedContainer()
    }

    func superDecoder() -> any Swift.Decoder { supply }

    func superDecoder(forKey key: Key) -> any Swift.Decoder { supply }
}

private struct SuppliedValue<Supply: FieldSupply>: SingleValueDecodingContainer {
    let supply: Supply

    var codingPath: [any CodingKey] { [] }

    func decodeNil() -> Bool { (try? supply.isAbsent("")) ?? true }

    func decode<Value: Decodable>(_ type: Value.Type) throws -> Value { try supply.take(type, "") }
}
