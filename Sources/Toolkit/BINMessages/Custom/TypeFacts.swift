import Synchronization

/// The facts that are found at the first use of a type. Each packet looks them up, so that takes no lock.
///
/// Threads can share the types in a route, which the compiler cannot check.
@safe final class TypeFacts: @unchecked Sendable {
    /// The way in which the values of a type are coded. Users' types need no conformance of ours, so casts find it.
    enum Route {
        case builtIn(any BuiltInValue.Type)
        case structure(any CustomFields.Type)
        case converted(any FieldConvertible.Type)
        case raw(any RawRepresentable.Type)
        case codable(any Codable.Type)
        case unsupported
    }

    private let id: ObjectIdentifier
    let route: Route
    let plan = AtomicLazyReference<CodablePlan>()
    /// Whether the declaration of a message was checked, and has no mistake.
    let isSound = Atomic(false)
    /// The next type in the same list. Facts are never freed, so the reference stays valid.
    private let next = unsafe Atomic<Unmanaged<TypeFacts>?>(nil)

    /// The heads of the lists of a hash table.
    private static let lists = (0..<61).map { _ in TypeFacts(Never.self) }

    private init(_ type: Any.Type) {
        id = ObjectIdentifier(type)
        let converted = type as? any FieldConvertible.Type
        route =
            if let type = type as? any BuiltInValue.Type, converted == nil || !type.yieldsToConversion {
                .builtIn(type)
            } else if let type = type as? any CustomFields.Type {
                .structure(type)
            } else if let converted {
                .converted(converted)
            } else if let type = type as? any RawRepresentable.Type {
                .raw(type)
            } else if let type = type as? any Codable.Type {
                .codable(type)
            } else {
                .unsupported
            }
    }

    @inline(__always)
    static func of(_ type: Any.Type) -> TypeFacts {
        let id = ObjectIdentifier(type)
        var facts = unsafe Unmanaged.passUnretained(lists.span[Int(UInt(bitPattern: id) % 61)])
        while unsafe facts._withUnsafeGuaranteedRef({ $0.id != id }) {
            unsafe facts = facts._withUnsafeGuaranteedRef {
                unsafe $0.next.load(ordering: .acquiring) ?? $0.append(type)
            }
        }
        return unsafe facts.takeUnretainedValue()
    }

    /// Returns the next facts, which another thread may have appended first.
    @inline(never)
    private func append(_ type: Any.Type) -> Unmanaged<TypeFacts> {
        let new = unsafe Unmanaged.passRetained(TypeFacts(type))
        return unsafe next.compareExchange(expected: nil, desired: new, ordering: .acquiringAndReleasing).original
            ?? new
    }
}
