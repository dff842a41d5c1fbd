/// Decides which program of one host gets a lease that its agent owns (PG-17). It does no I/O and reads no clock.
package struct LeaseClaims: Sendable {
    private struct Claim {
        let program: String
        var until: Duration
        /// The ownership that the program has been told of, or waits for, and when it was first seen.
        var ownership: (fence: UInt64, since: Duration)?
    }

    private var claims: [String: Claim] = [:]
    /// The latest fence that a former claim has seen. The next program needs a higher one.
    private var spent: [String: UInt64] = [:]

    /// The longest time for which one answer grants a lease.
    package static let longestGrant = Duration.seconds(2)
    private static let limit = 1024

    var isEmpty: Bool { claims.isEmpty }

    func program(holding name: String, fence: UInt64) -> String? {
        claims[name].flatMap { $0.ownership?.fence == fence ? $0.program : nil }
    }

    /// Notes that a program wants a lease. Returns false if another one of this host was first.
    mutating func claim(_ name: String, by program: String, at now: Duration) -> Bool {
        guard claims[name].map({ $0.program == program }) ?? (claims.count < Self.limit) else { return false }
        claims[name, default: Claim(program: program, until: now)].until = now + Self.longestGrant + .seconds(1)
        return true
    }

    /// Returns whether the program may use an ownership of its agent.
    /// - Parameter delay: how long a holder on another host may outlast the ownership of its own agent.
    mutating func grants(_ name: String, to program: String, fence: UInt64, after delay: Duration, at now: Duration)
        -> Bool
    {
        guard var claim = claims[name], claim.program == program else { return false }
        guard fence > spent[name] ?? 0 else {
            // The end of this claim makes the agent give the ownership up.
            claims[name]?.until = .zero
            return false
        }
        if claim.ownership?.fence != fence { claim.ownership = (fence, now) }
        claim.until = now + Self.longestGrant + .seconds(1)
        claims[name] = claim
        return now - (claim.ownership?.since ?? now) >= delay
    }

    /// Returns whether the program had the claim, so that the agent must give the lease up.
    mutating func release(_ name: String, by program: String) -> Bool {
        guard claims[name]?.program == program else { return false }
        if let fence = claims.removeValue(forKey: name)?.ownership?.fence { spent[name] = fence }
        return true
    }

    /// Ends the claims that were not repeated, and returns their names.
    mutating func expire(at now: Duration) -> [String] {
        claims.filter { $1.until < now }.compactMap { release($0, by: $1.program) ? $0 : nil }
    }
}
