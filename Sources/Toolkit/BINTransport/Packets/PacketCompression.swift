/// The settings of a sender that packs its packets into compressed envelopes (Spec/extensions/deflate.md).
///
/// The receivers of this package unpack envelopes, but OpenSIPS drops them. Packets stay as they are if compression saves
/// too little, or if their framing is older than 2.3.
public struct PacketCompression: Hashable, Sendable {
    /// The level of deflate, 1 (fast) to 9 (small).
    public var level: Int
    /// The longest time for which a packet waits for others, because packets compress better together.
    public var delay: Duration

    public init(level: Int = 6, delay: Duration = .milliseconds(5)) { (self.level, self.delay) = (level, delay) }

    /// Level 6, and a delay of 5 ms.
    public static let deflate = PacketCompression()
}
