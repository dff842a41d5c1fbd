import Synchronization

/// The facts that are found at the first use of a type. Each packet looks them up, so that takes no lock and counts no references.
///
/// Facts are never freed, so their address stays valid. Threads can share the types in a route, which the compiler cannot check.
@usableFromInline @safe
package struct TypeFacts: @unchecked Sendable {
    /// The way in which the values of a type are coded. Users' types need no conformance of ours, so casts find it.
    enum Route {
        case builtIn(any BuiltInValue.Type)
        case structure(any CustomFields.Type)
        case converted(any FieldConvertible.Type)
        case raw(any RawRepresentable.Type)
        case codable(any Codable.Type)
        case unsupported

        init(_ type: Any.Type) {
            let converted = type as? any FieldConvertible.Type
            self =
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
    }

    @safe private struct Stored: ~Copyable {
        let id: ObjectIdentifier
        let route: Route
        let plan = AtomicLazyReference<CodablePlan>()
        let isSound = Atomic(false)
        let wasLarge = Atomic(false)
        /// The next type in the same list.
        let next = unsafe Atomic<UnsafePointer<Stored>?>(nil)
    }

    private let stored: UnsafePointer<Stored>

    /// The heads of the lists of a hash table.
    private static let lists = InlineArray<61, TypeFacts> { _ in TypeFacts(Never.self) }

    /// The size in bytes above which a packet may stay in an array for the largest one.
    @inlinable static var largePacket: Int { 32768 }

    private init(_ type: Any.Type) {
        let new = UnsafeMutablePointer<Stored>.allocate(capacity: 1)
        unsafe new.initialize(to: Stored(id: ObjectIdentifier(type), route: Route(type)))
        unsafe stored = UnsafePointer(new)
    }

    private init(_ stored: UnsafePointer<Stored>) { unsafe self.stored = stored }

    @usableFromInline
    static func of(_ type: Any.Type) -> TypeFacts {
        let id = ObjectIdentifier(type)
        var facts = lists[Int(UInt(bitPattern: id) % 61)]
        while unsafe facts.stored.pointee.id != id {
            facts = unsafe TypeFacts(facts.stored.pointee.next.load(ordering: .acquiring) ?? facts.append(type))
        }
        return facts
    }

    /// Returns the next facts, which another thread may have appended first.
    @inline(never)
    private func append(_ type: Any.Type) -> UnsafePointer<Stored> {
        let new = unsafe TypeFacts(type).stored
        return unsafe stored.pointee.next.compareExchange(expected: nil, desired: new, ordering: .acquiringAndReleasing)
            .original ?? new
    }

    var route: Route { unsafe stored.pointee.route }

    var plan: CodablePlan? { unsafe stored.pointee.plan.load() }

    /// Returns the plan that another thread has stored first, or else this one.
    func store(_ plan: CodablePlan) -> CodablePlan { unsafe stored.pointee.plan.storeIfNil(plan) }

    /// Whether the declaration of a message was checked, and has no mistake.
    @usableFromInline
    var isSound: Bool {
        get { unsafe stored.pointee.isSound.load(ordering: .relaxed) }
        nonmutating set { unsafe stored.pointee.isSound.store(newValue, ordering: .relaxed) }
    }

    /// Whether the last packet of a message exceeded ``largePacket``.
    @usableFromInline
    var wasLarge: Bool {
        get { unsafe stored.pointee.wasLarge.load(ordering: .relaxed) }
        nonmutating set { unsafe stored.pointee.wasLarge.store(newValue, ordering: .relaxed) }
    }
}
