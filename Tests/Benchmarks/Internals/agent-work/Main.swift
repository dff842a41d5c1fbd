/// Does the work of an agent without measuring it, for Tests/Benchmarks/instructions.
///
///     list                    print the names
///     run NAME swift ROUNDS   do one piece of work
@main enum AgentWork {
    static func main() throws {
        let words = Array(CommandLine.arguments.dropFirst())
        guard words.count == 4, let kind = ChangeWork.Kind(rawValue: words[1]), let rounds = Int(words[3]) else {
            for kind in ChangeWork.Kind.allCases { print(kind.rawValue) }
            return
        }
        var work = try ChangeWork()
        precondition(work.perform(kind, rounds: rounds) == rounds, "the measured code must not fail")
    }
}
