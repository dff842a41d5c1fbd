import BINFormats
import BINMessages
import BINWire

/// Generates the tables of `Spec/wireshark/opensips-bin.lua`.
enum WiresharkExport {
    static var tables: [ExportedTable] {
        let catalogue = Catalogue.declared
        let reasons = WireError.Code.allCases.map { "  \($0.rawValue) = \(LuaText.quoted("\($0)")),\n" }.joined()
        return [
            ExportedTable(name: "reasons", text: reasons),
            ExportedTable(name: "tables", text: tables(catalogue, WiresharkFields(catalogue))),
        ]
    }

    /// Returns Lua comments that list the fields whose filter names differ from their names in the specification.
    private static func renamed(_ fields: WiresharkFields) -> String {
        fields.entries.filter { $0.key != $0.name }.map {
            "--   opensips-bin.\($0.key): \($0.name) where it is \(described($0.kind))"
        }.joined(separator: "\n")
    }

    private static func described(_ kind: WiresharkFields.Kind) -> String {
        switch kind {
        case .integer: "a 32-bit integer"
        case .text: "a text"
        case .value64, .id: "a 64-bit number"
        case .bytes: "bytes"
        case .list: "a list or a group of fields"
        }
    }

    private static func tables(_ catalogue: Catalogue, _ fields: WiresharkFields) -> String {
        var layouts = WiresharkLayouts(fields)
        var messages = ""
        for capability in catalogue.capabilities {
            let routing = capability.families.first { $0.type != nil }?.candidates.last?.identity.routing ?? .trailer
            messages += "capability(\(LuaText.quoted(capability.name)), \(LuaText.quoted("\(routing)")))\n"
            for family in capability.families {
                for candidate in family.candidates {
                    messages += message(candidate, layouts.number(of: candidate.fields))
                }
            }
        }
        return """
            \(releases)
            \(names)
            \(summaries)
            -- Display fields: filter name, type, name, description, and the meaning if it has words for the values.
            --
            -- A name that the header already uses, or that has another type in another message, ends in its type:
            --
            \(renamed(fields))
            BIN.fields = {
            \(fields.entries.map(entry).joined(separator: "\n"))
            }

            -- Lists of fields, in wire order.
            do
            local integer, text, fixed, value64, value32, count = BIN.integer, BIN.text, BIN.fixed, BIN.value64, BIN.value32, BIN.count
            local integers, texts, records, rest, group = BIN.integers, BIN.texts, BIN.records, BIN.rest, BIN.group
            local when, unless, remainder = BIN.when, BIN.unless, BIN.remainder
            local L = BIN.lists
            \(layouts.text)end

            -- Messages: type (nil for a sync chunk), version, framing, name, layouts with the releases of each, fields.
            do
            local capability, message, L = BIN.capability, BIN.message, BIN.lists
            \(messages)end

            """
    }

    private static func entry(_ field: WiresharkFields.Entry) -> String {
        var columns = [field.key, field.kind.rawValue, field.name, field.note]
        if let meaning = field.meaning, meaning.numberNames != nil { columns.append("\(meaning)") }
        return "  " + LuaText.list(columns) + ","
    }

    private static func message(_ candidate: MessageCandidate, _ list: Int) -> String {
        let identity = candidate.identity
        let layouts = candidate.layouts.map { "{\(LuaText.quoted($0.name)), \(ranges($0.releases))}" }
        return "message(" + (identity.type.map { "\($0)" } ?? "nil") + ", "
            + (identity.version.map { "\($0)" } ?? "nil") + ", \"\(candidate.framing)\", "
            + LuaText.quoted(candidate.name.description) + ", {" + layouts.joined(separator: ", ") + "}, L[\(list)])\n"
    }

    /// Returns each range of releases as two indexes in the Lua table `BIN.releases`: the first and the last release.
    private static func ranges(_ releases: ReleaseSet) -> String {
        // Lua tables begin at index 1.
        "{" + releases.ranges.map { "\($0.lowerBound + 1), \($0.upperBound + 1)" }.joined(separator: ", ") + "}"
    }

    private static var releases: String {
        var lines = ""
        var line = " "
        for release in Release.known {
            if line.utf8.count > 108 {
                lines += line + "\n"
                line = " "
            }
            line += " \"\(release)\","
        }
        return "-- Every known release, oldest first.\nBIN.releases = {\n\(lines)\(line)\n}\n"
    }

    private static var names: String {
        var numbers = "-- The names of values, by meaning.\nBIN.number_names = {\n"
        var flags = """
            -- The names of bits from the lowest, by meaning. 'all' is the name for all bits together.
            BIN.flag_names = {

            """
        for meaning in Meaning.allCases {
            if let (base, names) = meaning.numberNames {
                let pairs = names.enumerated().map { "[\(base + Int64($0.offset))] = \(LuaText.quoted($0.element))" }
                numbers += "  \(meaning) = {" + pairs.joined(separator: ", ") + "},\n"
            }
            if let names = meaning.flagNames {
                let all = names.nameOfAll.map { ", all = \(LuaText.quoted($0))" } ?? ""
                flags += "  \(meaning) = {" + names.names.map(LuaText.quoted).joined(separator: ", ") + all + "},\n"
            }
        }
        return numbers + "}\n\n" + flags + "}\n"
    }

    private static var summaries: String {
        var bare: Set<String> = []
        var named: Set<String> = []
        for (name, form) in PacketSummary.fields {
            if case .value = form { bare.insert(name) } else { named.insert(name) }
        }
        return """
            -- The fields of the info column: those without their name, those with it, and the number of elements shown of a list.
            BIN.bare = \(LuaText.set(bare))
            BIN.named = \(LuaText.set(named))
            BIN.shown_elements = \(PacketSummary.shownElements)

            """
    }
}
