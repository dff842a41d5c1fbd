/// A piece of work that Swift and plain C both do. Each function repeats it, and returns 0 only if it failed.
package struct Work {
    let name: String
    let ours: (Int) -> UInt64
    let theirs: (Int) -> UInt64

    package init(_ name: String, _ ours: @escaping (Int) -> UInt64, _ theirs: @escaping (Int) -> UInt64) {
        (self.name, self.ours, self.theirs) = (name, ours, theirs)
    }
}

extension [UInt8] {
    /// Returns a function that repeats work of the C reference on this packet.
    package func inC(_ work: @escaping (UnsafePointer<CChar>?, CInt, Int) -> UInt64) -> (_ rounds: Int) -> UInt64 {
        { rounds in
            withUnsafeBytes { $0.withMemoryRebound(to: CChar.self) { work($0.baseAddress, CInt($0.count), rounds) } }
        }
    }
}

extension [Work] {
    /// Does what the arguments of the program ask for:
    ///
    ///     [NAME]                    measure all work, or that whose name contains NAME
    ///     list                      print the names
    ///     run NAME swift|c ROUNDS   do one piece of work without measuring it, for Tests/Benchmarks/instructions
    package func run(title: String, rounds: Int) {
        let words = [String](CommandLine.arguments.dropFirst())
        if words.first == "list" {
            for work in self { print(work.name) }
        } else if words.first == "run", words.count == 4, let rounds = Int(words[3]) {
            for work in self where work.name == words[1] {
                precondition(
                    (words[2] == "c" ? work.theirs : work.ours)(rounds) != 0, "the measured code must not fail")
            }
        } else {
            print("\(title); times are the fastest (median) of many short trials\n")
            for work in self where words.first.map({ work.name.contains($0) }) ?? true {
                Comparison(work.name, unit: "ns", trials: 200, rounds: rounds, ours: work.ours, theirs: work.theirs)
                    .report()
            }
        }
    }
}
