public import BINMessages

/// A row of a replicated table: a message with a key.
///
/// ```swift
/// struct Tariff: Codable, TableRow {
///     static let capability = "acme-tariffs"
///     let id: String
///     var price: Decimal
/// }
/// ```
///
/// The capability names the table. The key `id` can have any type that a field can have, and can be a computed property.
public protocol TableRow: CustomMessage, Identifiable where ID: Sendable {}

/// A step of the stream that keeps your own state equal to the copy of a table.
@frozen
public enum TableChange<Row: Sendable>: Sendable {
    case added(Row)
    case updated(Row)
    /// A row was removed. The value is its last known state.
    case removed(Row)
    /// The changes so far add up to the producer's table.
    case current
    /// Changes may be late or missing, for this reason. The differences follow when possible, and then ``current``.
    case stale(String)

    /// The changed row; nil for ``current`` and ``stale(_:)``.
    public var row: Row? {
        switch self {
        case .added(let row), .updated(let row), .removed(let row): row
        case .current, .stale: nil
        }
    }

    package var name: String {
        switch self {
        case .added: "added"
        case .updated: "updated"
        case .removed: "removed"
        case .current: "current"
        case .stale: "stale"
        }
    }
}

extension TableChange where Row: Identifiable {
    /// Brings a dictionary of rows up to date.
    public func apply(to rows: inout [Row.ID: Row]) {
        switch self {
        case .added(let row), .updated(let row): rows[row.id] = row
        case .removed(let row): rows[row.id] = nil
        case .current, .stale: break
        }
    }
}

extension TableChange: Equatable where Row: Equatable {}

extension TableChange: CustomStringConvertible {
    public var description: String {
        if case .stale(let reason) = self { return "stale: \(reason)" }
        return row.map { "\(name) \($0)" } ?? name
    }
}
