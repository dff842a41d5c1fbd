/// A place in the stream of an agent. A program that stores it can go on from there after its own restart.
///
/// Store its ``description``, and do not rely on the form of that text.
public struct ChangeCursor: Hashable, Sendable, LosslessStringConvertible {
    /// The journal that has the position; 0 for none.
    package var run: UInt64
    package var position: UInt64
    /// The time up to which the stream has had all changes. Other journals can use only this.
    package var time: ReplicaTime

    package init(run: UInt64, position: UInt64, time: ReplicaTime) {
        (self.run, self.position, self.time) = (run, position, time)
    }

    public init?(_ text: String) {
        let parts = text.split(separator: "-", omittingEmptySubsequences: false)
        guard parts.count == 3, let run = UInt64(parts[0], radix: 16), let position = UInt64(parts[1]),
            let time = UInt64(parts[2])
        else { return nil }
        self.init(run: run, position: position, time: ReplicaTime(milliseconds: time))
    }

    public var description: String { "\(String(run, radix: 16))-\(position)-\(time.milliseconds)" }

    /// The cursor without its position.
    var adrift: ChangeCursor { ChangeCursor(run: 0, position: 0, time: time) }
}

extension ChangeCursor: Codable {
    public init(from decoder: any Swift.Decoder) throws {
        guard let cursor = ChangeCursor(try String(from: decoder)) else {
            throw DecodingError.dataCorrupted(.init(codingPath: decoder.codingPath, debugDescription: "not a cursor"))
        }
        self = cursor
    }

    public func encode(to encoder: any Swift.Encoder) throws { try description.encode(to: encoder) }
}
