package import BINFormats

/// Counts the test vectors that another implementation passed, failed or skipped.
package struct VectorTally {
    private var passed = 0
    package private(set) var failed = 0
    private var skipped = 0
    /// The number of correct answers that did not have all fields.
    private var partial = 0

    package init() {}

    package mutating func add(_ other: VectorTally) {
        passed += other.passed
        failed += other.failed
        skipped += other.skipped
        partial += other.partial
    }

    package var numbers: [(name: String, value: Int)] {
        [
            ("tests", passed + failed + skipped), ("passed", passed), ("failed", failed), ("skipped", skipped),
            ("partial", partial),
        ]
    }

    /// Sends a program every test of a file that applies to its role, and counts the answers. Reports each wrong answer.
    package init(
        of program: inout VectorProgram, _ file: JSONValue, name: String, role: VectorRole,
        report: (VectorFailure) -> Void
    ) async throws(VectorError) {
        for group in file["testGroups"]?.array ?? [] {
            for test in group["tests"]?.array ?? [] {
                guard let question = VectorQuestion(file: name, group: group, test: test, role: role) else { continue }
                switch try question.judge(try await program.ask(question.line)) {
                case .passed(let isPartial):
                    passed += 1
                    partial += isPartial ? 1 : 0
                case .failed(let expected, let seen):
                    failed += 1
                    report(
                        VectorFailure(
                            file: name, number: question.number, comment: question.comment, expected: expected,
                            seen: seen))
                case .skipped: skipped += 1
                }
            }
        }
    }
}
