import Measuring

/// Sends packets from one process to another over the loopback interface, with this library and with loops in C.
struct TransportBenchmark {
    var packets: UInt64 = 3_000_000
    var trials = 5

    func run() throws {
        try runTCP()
        try runSoak()
        try runUDP()
        try runBothSidesOfUDP()
        try runCompressed()
    }

    private struct Run {
        /// Packets per second.
        var rate = 0.0
        /// The processor time per packet, in nanoseconds.
        var sending = 0.0
        var receiving = 0.0

        var both: Double { sending + receiving }
    }

    func runTCP() throws {
        let pairs = [("c", "c"), ("c", "swift"), ("swift", "c"), ("swift", "swift")]
        var best = [Run](repeating: Run(), count: pairs.count)
        for _ in 0..<trials {
            for (index, (sender, receiver)) in pairs.enumerated() {
                let run = try transfer("tcp-send-\(sender)", "tcp-receive-\(receiver)")
                if run.rate > best[index].rate { best[index] = run }
            }
        }
        print(
            "TCP over the loopback interface, one sending and one receiving process; best of \(trials) trials of \(packets) packets"
        )
        for ((sender, receiver), run) in zip(pairs, best) {
            let names = "\(sender == "c" ? "C" : "Swift") to \(receiver == "c" ? "C" : "Swift")"
            print(
                """
                    \(names)  \(decimals(run.rate / 1e6)) million packets/s, \
                \(decimals(run.rate / best[0].rate)) of C to C; \
                processor time per packet: sender \(decimals(run.sending)) ns, receiver \(decimals(run.receiving)) ns
                """)
        }
        note("packets over TCP between two processes", best[0].rate / best[3].rate)
        let ratio = best[3].both / best[0].both
        print("    processor time of both sides, Swift to C: \(decimals(ratio))")
        note("packets over TCP, processor time", ratio)
    }

    private func transfer(_ sender: String, _ receiver: String) throws -> Run {
        let receiving = try ChildProcess(receiver, packets)
        let port = try UInt64(receiving.numbers(1)[0])
        let sending = try ChildProcess(sender, port, packets)
        let result = try receiving.numbers(3)
        guard UInt64(result[0]) == packets, result[1] == 0 else {
            throw ChildProcess.Failure(description: "\(result[0]) packets arrived, \(result[1]) out of order")
        }
        let sendingTime = try sending.finish()
        let receivingTime = try receiving.finish()
        return Run(
            rate: result[0] / result[2], sending: sendingTime / result[0] * 1e9,
            receiving: receivingTime / result[0] * 1e9)
    }

    private func runSoak() throws {
        let connections: UInt64 = 8
        let total: UInt64 = 1_000_000
        let seed: UInt64 = 20_260_101
        let receiving = try ChildProcess("soak-receive-swift", total)
        let port = try UInt64(receiving.numbers(1)[0])
        let sending = try ChildProcess("tcp-send-fragments-c", port, connections, total / connections, seed)
        let result = try receiving.numbers(5)
        try sending.finish()
        try receiving.finish()
        print(
            """
            \(total) contact inserts from \(connections) connections, fragmented at random (seed \(seed))
                \(total - UInt64(result[0])) lost, \(UInt64(result[1])) out of order, \(UInt64(result[2])) not decoded; \
            memory \(decimals(result[3])) to \(decimals(result[4])) MB after the first tenth
            """)
        guard UInt64(result[0]) == total, result[1] == 0, result[2] == 0, result[4] - result[3] < 16 else {
            throw ChildProcess.Failure(description: "the soak failed")
        }
    }

    func runBothSidesOfUDP() throws {
        let count: UInt64 = 300_000
        try compare("packets over UDP, processor time") { language in
            let receiving = try ChildProcess("udp-receive-\(language)", count)
            let sending = try ChildProcess("udp-send-\(language)", UInt64(receiving.numbers(1)[0]), count, 200_000, 20)
            let received = try receiving.numbers(3)[0]
            return try Run(
                sending: sending.finish() / Double(count) * 1e9, receiving: receiving.finish() / received * 1e9)
        }
    }

    func runCompressed() throws {
        let count = 200 * VariedContacts.count
        var share = 0.0
        try compare("a compressed stream of contacts, processor time") { language in
            let receiving = try ChildProcess(language == "c" ? "inflate-receive-c" : "tcp-receive-swift", count)
            let sending = try ChildProcess("deflate-send-\(language)", UInt64(receiving.numbers(1)[0]), count)
            guard try receiving.numbers(3)[0] == Double(count) else {
                throw ChildProcess.Failure(description: "packets are missing")
            }
            if language != "c" { share = try sending.numbers(1)[0] }
            return try Run(
                sending: sending.finish() / Double(count) * 1e9, receiving: receiving.finish() / Double(count) * 1e9)
        }
        print("    bytes, compressed to uncompressed: \(decimals(share))")
        note("a compressed stream of contacts, bytes", share)
    }

    /// Runs both languages in turn, and compares the least processor time of each.
    private func compare(_ name: String, _ transfer: (_ language: String) throws -> Run) throws {
        let runs = try (0..<trials).map { _ in try ["c", "swift"].map(transfer) }
        let best = [0, 1].compactMap { side in runs.map { $0[side] }.min { $0.both < $1.both } }
        print(name)
        for (language, run) in zip(["C", "Swift"], best) {
            print("    \(language)  sender \(decimals(run.sending)) ns, receiver \(decimals(run.receiving)) ns")
        }
        print("    ratio  \(decimals(best[1].both / best[0].both))")
        note(name, best[1].both / best[0].both)
    }

    private func runUDP() throws {
        let count: UInt64 = 500_000
        for rate in [200_000, 400_000] as [UInt64] {
            var best = ["c": Double.infinity, "swift": Double.infinity]
            for receiver in ["c", "swift", "c", "swift", "c", "swift"] {
                let receiving = try ChildProcess("udp-receive-\(receiver)", count)
                let port = try UInt64(receiving.numbers(1)[0])
                let sending = try ChildProcess("udp-send-c", port, count, rate, 20)
                let sent = try sending.numbers(1)[0]
                let result = try receiving.numbers(3)
                try sending.finish()
                let processorTime = try receiving.finish() / result[0] * 1e9
                best[receiver] = min(best[receiver] ?? processorTime, processorTime)
                let lost = Double(count) - result[0]
                print(
                    """
                    UDP, \(count) datagrams at \(decimals(Double(count) / sent / 1000)) thousand/s, \
                    received in \(receiver == "c" ? "C" : "Swift")
                        \(UInt64(lost)) lost (\(decimals(lost / Double(count) * 100)) %); \
                    processor time per datagram \(decimals(processorTime)) ns
                    """)
            }
            if let ours = best["swift"], let theirs = best["c"] {
                note("receive \(rate / 1000) thousand datagrams a second", ours / theirs)
                print("    ratio  \(decimals(ours / theirs)) (least processor time of three runs, Swift to C)")
            }
        }
    }
}
