import ArgumentParser

struct ReplaySpeed: ExpressibleByArgument, Equatable {
    /// The multiple of the recorded speed; nil to send without pauses.
    let factor: Double?

    static let recorded = ReplaySpeed(factor: 1)

    init(factor: Double?) { self.factor = factor }

    /// Parses `max`, or a multiple of the recorded speed such as `10x`, `0.5x` or `10`.
    init?(argument: String) {
        guard argument != "max" else {
            factor = nil
            return
        }
        guard let value = Double(argument.hasSuffix("x") ? String(argument.dropLast()) : argument), value > 0,
            value.isFinite
        else { return nil }
        factor = value
    }

    var defaultValueDescription: String { factor.map { $0 == 1 ? "1x" : "\($0)x" } ?? "max" }

    /// Converts recorded nanoseconds since the first packet to time since the start of the replay; nil means at once.
    func due(_ nanoseconds: Int64) -> Duration? {
        guard let factor else { return nil }
        return .seconds(min(1e9, Double(max(0, nanoseconds)) / factor / 1e9))
    }
}
