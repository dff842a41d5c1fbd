// Swift lists the cases of an enum only if it is `CaseIterable`, which synthesised coding keys and most users' enums are not.
// An enum without associated values is stored as the index of its case, and its nil as the first unused index.
// The loads below are safe, because the initialiser has checked that the type is such an enum.

/// The cases of an enum without associated values. The collection is empty for any other type.
struct PlainEnum<Value>: RandomAccessCollection {
    let startIndex = 0
    private(set) var endIndex = 0

    init() {
        let size = MemoryLayout<Value>.size
        guard _isPOD(Value.self), size <= MemoryLayout<UInt16>.size else { return }
        // Cases with associated values have the first indices.
        let first = Mirror(reflecting: self[0])
        guard first.displayStyle == .enum, first.children.isEmpty else { return }
        let hasUnusedIndex = MemoryLayout<Value?>.size == size
        let unused = unsafe withUnsafeBytes(of: Value?.none) { unsafe $0.reversed().reduce(0) { $0 << 8 | Int($1) } }
        endIndex = hasUnusedIndex ? unused : 1 << (8 * size)
    }

    subscript(index: Int) -> Value {
        unsafe withUnsafeBytes(of: UInt16(index).littleEndian) { unsafe $0.loadUnaligned(as: Value.self) }
    }
}
