/// How much of the specification a target claims to implement.
package enum ConformanceLevel: String, Sendable, CaseIterable {
    /// The minimum member (CL-75 to CL-81), which need not flood, relay or admit new nodes.
    case minimum
    /// Also the topology, and the stricter rules for receivers.
    case full

    /// The cases about data are skipped unless the target announces their capability.
    private static let minimumCases: [ConformanceGroup: [Int]] = [
        .requester: [1, 5], .link: [1, 2, 4, 8, 11, 12], .framing: [1, 2, 3, 4, 5, 6, 7], .routing: [10],
        .contacts: [1, 4, 6], .dialogs: [1, 4, 6], .cache: [1], .presence: [1], .donor: [1, 2, 3, 4],
    ]

    /// Creates the lowest level that has a case.
    package init(of test: ConformanceCase) {
        self = Self.minimumCases[test.group]?.contains(test.number) == true ? .minimum : .full
    }

    package func includes(_ test: ConformanceCase) -> Bool { self == .full || ConformanceLevel(of: test) == self }
}
