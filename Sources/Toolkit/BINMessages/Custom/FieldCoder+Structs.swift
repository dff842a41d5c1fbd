import BINWire

extension FieldCoder {
    /// Declares a struct. Its fields follow each other, after a size and a version if ``CustomFields/canGrow`` is true.
    @inlinable
    public mutating func field(_ name: StaticString, _ value: inout some CustomFields) {
        nest(name, canGrow: type(of: value).canGrow) { value.declareFields(&$0) }
    }

    /// The state of the coder around a struct.
    @usableFromInline
    struct Surroundings {
        fileprivate let scope: Scope
        fileprivate let work: Work
        fileprivate let start: Int
        fileprivate let end: Int
        /// The number of declarations before the struct.
        fileprivate let declared: Int
    }

    /// Codes a struct whose fields `body` declares.
    @inlinable @inline(__always)
    mutating func nest(_ name: StaticString, canGrow: Bool, _ body: (inout FieldCoder) -> Void) {
        guard canGrow || isListing else {
            // A struct without versions changes nothing else in the scope.
            guard descend() else { return }
            let kind = exchange(&scope.kind, with: .fixed)
            body(&self)
            scope.kind = kind
            return ascend()
        }
        guard let outer = beginStruct(name, canGrow: canGrow) else { return }
        body(&self)
        endStruct(name, outer)
    }

    /// Reads or lists a struct whose fields `body` declares.
    @inline(__always)
    mutating func nest<Value>(
        _ name: StaticString, canGrow: Bool, _ body: (inout FieldCoder) throws(CodingStopped) -> Value
    ) throws(CodingStopped) -> Value {
        guard let outer = beginStruct(name, canGrow: canGrow) else { throw CodingStopped() }
        let value: Value
        do {
            defer { endStruct(name, outer) }
            value = try body(&self)
        }
        guard isReading else { throw CodingStopped() }
        return value
    }

    /// Enters a struct, and codes its size and version if it can grow. Returns nil if its fields are skipped.
    @usableFromInline
    mutating func beginStruct(_ name: StaticString, canGrow: Bool) -> Surroundings? {
        guard descend() else { return nil }
        let outer = Surroundings(
            scope: scope, work: work, start: position, end: unread.upperBound, declared: declarations.count)
        scope = Scope(kind: canGrow ? .growing : .fixed, first: declarations.count)
        guard canGrow, work != .listing else { return outer }
        var (size, sent) = (Int32(0), scope.latestWanted)
        field(name, &size)
        if work == .reading {
            if size >= 0, size <= unread.count {
                unread = unread.prefix(Int(size))
            } else {
                fail(WireError(.countOutOfRange, at: outer.start), in: name)
            }
        }
        field(name, &sent)
        scope.latestWanted = sent
        return outer
    }

    @usableFromInline
    mutating func endStruct(_ name: StaticString, _ outer: Surroundings) {
        let canGrow = scope.kind == .growing
        if canGrow { endGrowing(name, outer) }
        scope = outer.scope
        ascend()
        guard work == .listing else { return }
        let inner = removeDeclarations(from: outer.declared)
        guard canGrow || !inner.isEmpty else { return refuse("the struct in '\(name)' needs at least one field") }
        if canGrow {
            declare(FieldDeclaration(name: "\(name)", form: .growing, children: inner))
        } else {
            declare("\(name)", .group(inner))
        }
    }

    private mutating func endGrowing(_ name: StaticString, _ outer: Surroundings) {
        finishFields(of: name)
        guard !hasFault else { return }
        work = outer.work
        if work == .reading { unread = unread.upperBound..<outer.end }
        guard work == .writing else { return }
        let (size, sent) = (position - outer.start - 4, scope.forwarded ?? version)
        writer.patch(Int32(truncatingIfNeeded: size), at: outer.start)
        writer.patch(Int32(sent), at: outer.start + 4)
    }

    /// Returns the declarations from an index on, which are to become the parts of another one.
    mutating func removeDeclarations(from index: Int) -> [FieldDeclaration] {
        defer { declarations.removeSubrange(index...) }
        return Array(declarations[index...])
    }

    /// Enters a struct or a conversion. Returns false if its fields are skipped; otherwise, call ``ascend()`` after them.
    @usableFromInline
    mutating func descend() -> Bool {
        guard work != .nothing else { return false }
        guard depth < SchemaLimits.depth else {
            fail(.tooDeep)
            return false
        }
        depth += 1
        return true
    }

    @inlinable
    mutating func ascend() { depth &-= 1 }
}
