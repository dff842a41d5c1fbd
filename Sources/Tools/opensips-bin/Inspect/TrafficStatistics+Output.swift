import BINAnalysis
import BINFormats
import BINMessages

extension TrafficStatistics {
    private func sorted(_ tally: Tally) -> [(kind: Kind, count: Count)] {
        tally.kinds.sorted { $0.key < $1.key }.map { ($0.key, $0.value) }
    }

    func print(_ interpreter: Interpreter, to output: OutputBuffer) {
        var kinds = table(packets, title: "capability")
        if refused.packets > 0 { kinds.append(["refused", "", "", "", "\(refused.packets)", "\(refused.bytes)", ""]) }
        kinds.write(to: output)
        if enveloped.total.packets > 0 {
            output.append("\n")
            table(enveloped, title: "inside envelopes").write(to: output)
        }
        if !syncs.syncs.isEmpty {
            output.append("\n")
            var table = TextTable(["sync", "capability", "records", "packets", "bytes", "seconds"], numbersFrom: 2)
            for sync in syncs.syncs {
                table.append([
                    "\(sync.donor) → \(sync.receiver)", sync.capability, "\(sync.records)", "\(sync.packets)",
                    "\(sync.bytes)", sync.duration.secondsText,
                ])
            }
            table.write(to: output)
        } else if packets.total.packets > 0 {
            output.append("\nno sync\n")
        }
        let sources = sources(interpreter)
        guard !sources.isEmpty else { return }
        output.append("\n")
        var nodes = TextTable(["node", "cluster", "address", "releases that fit what it sent"])
        for source in sources {
            let id =
                if case .node(let cluster, let node) = source.sender { ["\(node)", "\(cluster)"] } else { ["-", "-"] }
            nodes.append(id + ["\(source.address)", "\(source.releases)"])
        }
        nodes.write(to: output)
    }

    private func table(_ tally: Tally, title: String) -> TextTable {
        var table = TextTable([title, "type", "message", "version", "packets", "bytes", "share"], numbersFrom: 3)
        let total = tally.total
        for (kind, count) in sorted(tally) {
            let thousandths = total.bytes == 0 ? 0 : (count.bytes * 1000 + total.bytes / 2) / total.bytes
            table.append([
                kind.capability, "\(kind.type)", kind.message ?? "-", kind.version.map { "\($0)" } ?? "-",
                "\(count.packets)", "\(count.bytes)", "\(thousandths / 10).\(thousandths % 10)%",
            ])
        }
        table.append(["total", "", "", "", "\(total.packets)", "\(total.bytes)", total.packets == 0 ? "" : "100.0%"])
        return table
    }

    func json(_ interpreter: Interpreter) -> JSONValue {
        let nodes = sources(interpreter).map { source -> JSONValue in
            var id: (node: JSONValue, cluster: JSONValue) = (.null, .null)
            if case .node(let cluster, let node) = source.sender { id = (.of(node), .of(cluster)) }
            return [
                "node": id.node, "cluster": id.cluster, "address": .string("\(source.address)"),
                "releases": .array(source.releases.releases.map { .string("\($0)") }),
            ]
        }
        let inside = enveloped.total.packets > 0 ? [("packetsInside", json(enveloped))] : []
        return .object(
            [("packets", json(packets))] + inside + [
                ("refused", .of(refused.packets)), ("syncs", .array(syncs.syncs.map(\.json))), ("nodes", .array(nodes)),
            ])
    }

    private func json(_ tally: Tally) -> JSONValue {
        .array(
            sorted(tally).map { kind, count in
                let thousandths = tally.total.bytes == 0 ? 0 : count.bytes * 1000 / tally.total.bytes
                let share = thousandths == 1000 ? "1" : "0.\(String(thousandths + 1000).dropFirst())"
                return [
                    "capability": .string(kind.capability), "type": .of(kind.type),
                    "message": kind.message.map { .string($0) } ?? .null,
                    "version": kind.version.map { .of($0) } ?? .null, "packets": .of(count.packets),
                    "bytes": .of(count.bytes), "share": .number(share),
                ]
            })
    }
}

extension SyncStatistics.Sync {
    fileprivate var json: JSONValue {
        [
            "from": .of(donor), "to": .of(receiver), "capability": .string(capability), "records": .of(records),
            "packets": .of(packets), "bytes": .of(bytes), "seconds": .number(duration.secondsText),
        ]
    }
}
