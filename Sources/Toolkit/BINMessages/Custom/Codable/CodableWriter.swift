/// Writes the fields that the `encode(to:)` of one value gives. They must be those that its `init(from:)` reads.
final class CodableWriter: Swift.Encoder {
    /// A nested value has a writer of its own, so no two accesses overlap, and Swift need not check each one.
    private struct Progress: ~Copyable {
        var coder: FieldCoder
        var slots: [CodablePlan.Slot]
        /// The index of the next field.
        var next = 0
        /// Whether the value is an enum that has yet to name its case.
        var awaitsCase: Bool

        /// Writes the absence of the optional fields before a key, and returns the index of the field that is due then.
        mutating func advance(to key: String?) -> Int? {
            while next < slots.count {
                next += 1
                guard slots[next - 1].isOptional else { return next - 1 }
                let isPresent = slots[next - 1].key == key
                coder.put(slots[next - 1].name, builtIn: isPresent)
                if isPresent { return next - 1 }
            }
            return nil
        }
    }

    @safe @exclusivity(unchecked) private var progress: Progress
    private let plan: CodablePlan
    private let name: StaticString

    private init(_ plan: CodablePlan, in name: StaticString, _ coder: consuming FieldCoder) {
        progress = Progress(coder: coder, slots: plan.isEnum ? [] : plan.cases[0].slots, awaitsCase: plan.isEnum)
        self.plan = plan
        self.name = name
    }

    static func write(
        _ value: some Encodable, by plan: CodablePlan, in name: StaticString, with coder: inout FieldCoder
    ) {
        let writer = CodableWriter(plan, in: name, exchange(&coder, with: FieldCoder()))
        do { try value.encode(to: writer) } catch { writer.progress.coder.refuse(name, conversion: error) }
        if writer.progress.awaitsCase { writer.refuse("its encode(to:) names no case") }
        if let missing = writer.progress.advance(to: nil) {
            writer.refuse("its encode(to:) lacks '\(writer.progress.slots[missing].key)'")
        }
        swap(&coder, &writer.progress.coder)
    }

    fileprivate func put<Value>(_ value: Value, _ key: String) {
        guard let index = advance(to: key) else { return }
        guard progress.slots[index].type == Value.self else {
            return put(value, as: progress.slots[index].type, in: progress.slots[index])
        }
        progress.coder.put(progress.slots[index].name, value)
    }

    private func advance(to key: String) -> Int? {
        if let index = progress.advance(to: key), progress.slots[index].key == key { return index }
        refuse("its encode(to:) writes '\(key)', which its init(from:) does not read at that place")
        return nil
    }

    /// Writes a value whose optionality differs between `encode(to:)` and `init(from:)`.
    private func put<Read>(_ value: Any, as _: Read.Type, in slot: CodablePlan.Slot) {
        guard let same = value as? Read else {
            return refuse(
                "its init(from:) reads '\(slot.key)' as \(Read.self), but its encode(to:) writes another type")
        }
        progress.coder.put(slot.name, same)
    }

    /// Begins a nested container. The first one of an enum has the name of its case.
    fileprivate func enter(_ key: String) {
        guard progress.awaitsCase, let variant = plan.cases.first(where: { $0.name == key }) else { return }
        progress.coder.put(name, key)
        progress.slots = variant.slots
        progress.awaitsCase = false
    }

    private func refuse(_ cause: String) { progress.coder.refuse("\(plan.type) cannot be sent: \(cause)") }

    var codingPath: [any CodingKey] { [] }
    var userInfo: [CodingUserInfoKey: Any] { [:] }

    func container<Key: CodingKey>(keyedBy _: Key.Type) -> KeyedEncodingContainer<Key> {
        KeyedEncodingContainer(WrittenFields<Key>(writer: self))
    }

    func singleValueContainer() -> any SingleValueEncodingContainer { WrittenValue(writer: self) }

    func unkeyedContainer() -> any UnkeyedEncodingContainer {
        refuse(CodingStopped.unkeyed)
        return WrittenValue(writer: self)
    }
}

private struct WrittenFields<Key: CodingKey>: KeyedEncodingContainerProtocol {
    let writer: CodableWriter

    var codingPath: [any CodingKey] { [] }

    /// Does nothing, because the next field writes the absence of those before it.
    func encodeNil(forKey key: Key) {}

    func encode(_ value: some Encodable, forKey key: Key) { writer.put(value, key.stringValue) }

    func nestedContainer<Inner: CodingKey>(keyedBy type: Inner.Type, forKey key: Key) -> KeyedEncodingContainer<Inner> {
        writer.enter(key.stringValue)
        return writer.container(keyedBy: type)
    }

    func nestedUnkeyedContainer(forKey key: Key) -> any UnkeyedEncodingContainer { writer.unkeyedContainer() }

    func superEncoder() -> any Swift.Encoder { writer }

    func superEncoder(forKey key: Key) -> any Swift.Encoder { writer }
}

/// A single value. After the writer has refused a container without keys, it also stands in for that.
private struct WrittenValue: SingleValueEncodingContainer, UnkeyedEncodingContainer {
    let writer: CodableWriter

    var codingPath: [any CodingKey] { [] }
    var count: Int { 0 }

    func encodeNil() {}

    func encode(_ value: some Encodable) { writer.put(value, "") }

    // Both protocols have a default for these two, and Swift cannot choose.
    func encode(_ value: Int128) { writer.put(value, "") }

    func encode(_ value: UInt128) { writer.put(value, "") }

    func nestedContainer<Key: CodingKey>(keyedBy type: Key.Type) -> KeyedEncodingContainer<Key> {
        writer.container(keyedBy: type)
    }

    func nestedUnkeyedContainer() -> any UnkeyedEncodingContainer { self }

    func superEncoder() -> any Swift.Encoder { writer }
}
