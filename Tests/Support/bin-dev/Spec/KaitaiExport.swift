import BINMessages
import BINWire

/// Generates the tables in `Spec/kaitai/opensips_bin.ksy`.
enum KaitaiExport {
    private struct Entry {
        var name: String
        var type: Int32
        var doc: String
        var section: String
    }

    /// Messages that share a set of layouts, such as all messages about contacts.
    private struct Codec {
        var layoutEnum: String
        var doc: String
        var capabilities: [String]
        var document: String
        var messages: [Entry]
        /// The descriptions of list elements, by the name of the list.
        var records: [String: String]
    }

    private static let codecs = [
        Codec(
            layoutEnum: "contact_layout", doc: "contacts", capabilities: ["ul", CapabilityName.contacts],
            document: "usrloc.md",
            messages: [
                Entry(
                    name: "aor-insert", type: 1, doc: "A new address of record.",
                    section: "type-1-aor-insert"),
                Entry(
                    name: "aor-delete", type: 2, doc: "The end of an address of record and of all its contacts.",
                    section: "type-2-aor-delete"),
                Entry(
                    name: "contact-insert", type: 3, doc: "A new contact.", section: "type-3-contact-insert"),
                Entry(
                    name: "contact-update", type: 4, doc: "A refreshed or changed contact.",
                    section: "type-4-contact-update"),
                Entry(
                    name: "contact-delete", type: 5, doc: "The end of a contact.",
                    section: "type-5-contact-delete"),
            ], records: [:]),
        Codec(
            layoutEnum: "profile_layout", doc: "dialog profile counters",
            capabilities: ["dialog", CapabilityName.profiles],
            document: "dialog.md",
            messages: [
                Entry(
                    name: "profile-counters", type: 4, doc: "The number of the sender's dialogs in each profile.",
                    section: "profile-counters")
            ], records: ["profiles": "The counter of a profile or of one of its values."]),
        Codec(
            layoutEnum: "pipe_layout", doc: "rate-limit pipes", capabilities: ["ratelimit", CapabilityName.pipes],
            document: "ratelimit.md",
            messages: [
                Entry(
                    name: "pipe-counters", type: 0, doc: "The counters of the sender's pipes.",
                    section: "type-0-pipe-counters"),
                Entry(
                    name: "aggregate-edge", type: 10,
                    doc: "The sums of a cluster, from a bridge node to another cluster.",
                    section: "types-10-and-11-aggregates"),
                Entry(
                    name: "aggregate-core", type: 11,
                    doc: "The sums of another cluster, forwarded inside the receiver's own cluster.",
                    section: "types-10-and-11-aggregates"),
            ], records: ["pipes": "The counter of one pipe."]),
    ]

    static var tables: [ExportedTable] {
        let cases = [Framing.v2_3, .v2_2, .v2_1].map { framing in
            var text = KaitaiText(indent: 12)
            for codec in codecs {
                for message in codec.messages {
                    let candidates = candidates(codec, message.type).filter { $0.framing == framing }
                    writeCases(candidates, message, codec, &text)
                }
            }
            return ExportedTable(name: "cases of \(framing)", text: text.text)
        }
        return cases + [ExportedTable(name: "bodies", text: bodies)]
    }

    /// The Kaitai types of all message bodies, and the enums that they use.
    private static var bodies: String {
        var text = KaitaiText(indent: 2)
        for codec in codecs {
            for group in groups(of: codec) { group.write(to: &text, layoutEnum: codec.layoutEnum) }
        }
        var enums = KaitaiText()
        enums.nested("enums") { text in
            for codec in codecs { writeLayouts(codec, to: &text) }
            let meanings = codecs.flatMap(groups).reduce(into: Set<Meaning>()) { $0.formUnion($1.meanings) }
            for meaning in Meaning.allCases where meanings.contains(meaning) {
                let values = KaitaiEnum.values(of: meaning)
                guard !values.isEmpty else { continue }
                text.nested(KaitaiEnum.id(of: meaning)) { text in
                    for (value, name) in values {
                        text.nested("\(value)") { text in
                            text.pair("id", KaitaiText.identifier(name))
                            text.pair("-orig-id", name)
                        }
                    }
                }
            }
        }
        return text.text + enums.text
    }

    /// Returns the layouts of all messages with the packet type `type` in the codec's capabilities.
    private static func candidates(_ codec: Codec, _ type: Int32) -> [MessageCandidate] {
        Catalogue.declared.capabilities.filter { codec.capabilities.contains($0.name) }.flatMap { capability in
            capability.families.filter { $0.type == type }.flatMap(\.candidates)
        }
    }

    /// Returns the Kaitai types of a codec: one for each message and one for each repeated group.
    private static func groups(of codec: Codec) -> [KaitaiGroup] {
        var messages: [KaitaiGroup] = []
        var records: [KaitaiGroup] = []
        for message in codec.messages {
            let reference = "Spec/\(codec.document)#\(message.section)"
            var group = KaitaiGroup(id: KaitaiText.identifier(message.name), doc: message.doc, reference: reference)
            for candidate in candidates(codec, message.type) where candidate.name.description == message.name {
                for layout in candidate.layouts {
                    group.add(.init(layout: layout.name, framing: candidate.framing, fields: candidate.fields))
                    for field in candidate.fields {
                        guard case .records(_, let inner) = field.shape else { continue }
                        let id = KaitaiGroup.recordType(field.name)
                        let known = records.firstIndex { $0.id == id }
                        if known == nil {
                            let doc = codec.records[field.name] ?? field.note
                            records.append(KaitaiGroup(id: id, doc: doc, reference: reference))
                        }
                        records[known ?? records.count - 1].add(
                            .init(layout: layout.name, framing: candidate.framing, fields: inner))
                    }
                }
            }
            messages.append(group)
        }
        return messages + records
    }

    /// Writes the layouts of the codec's messages, each with the releases that send it.
    private static func writeLayouts(_ codec: Codec, to text: inout KaitaiText) {
        var layouts: [String: ReleaseSet] = [:]
        for message in codec.messages {
            for candidate in candidates(codec, message.type) where candidate.name.description == message.name {
                for layout in candidate.layouts {
                    layouts[layout.name] = (layouts[layout.name] ?? ReleaseSet()).union(layout.releases)
                }
            }
        }
        text.nested(codec.layoutEnum) { text in
            for (index, layout) in layouts.sorted(by: { $0.key < $1.key }).enumerated() {
                text.nested("\(index + 1)") { text in
                    text.pair("id", KaitaiText.identifier(layout.key))
                    text.pair("-orig-id", layout.key)
                    text.pair("doc", "\(codec.doc) as sent by \(layout.value)")
                    text.pair("doc-ref", "Spec/\(codec.document)")
                }
            }
        }
    }

    /// Writes the messages whose header (capability, type and version) determines their fields.
    private static func writeCases(
        _ candidates: [MessageCandidate], _ message: Entry, _ codec: Codec, _ text: inout KaitaiText
    ) {
        for candidate in candidates where candidate.name.description == message.name {
            let same = candidates.filter { $0.identity == candidate.identity }
            guard same.count == 1, let layout = candidate.layouts.last?.name else { continue }
            let version = candidate.identity.version.map { "/\($0)" } ?? ""
            let type = KaitaiText.identifier(message.name)
            text.line(
                "'\"\(candidate.identity.capability)/\(message.type)\(version)\"': "
                    + "\(type)(\(codec.layoutEnum)::\(KaitaiText.identifier(layout)))")
        }
    }
}
