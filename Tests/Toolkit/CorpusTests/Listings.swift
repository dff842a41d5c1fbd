import BINCapture
import BINMessages
import BINReplica
import BINWire
import Foundation

/// The state that single nodes listed at known times.
struct Listings: Decodable {
    struct Contact: Decodable, Hashable {
        var aor: String
        var contact: String
        var contactId: String?
        var callid: String
        var cseq: Int32
        var userAgent: String
        var methods: Int32
        var q: Int32
        var path: String?
        var received: String?
        var attr: String?
        var instance: String?
        var socket: String?
        /// The remaining seconds.
        var expires: Int64?
    }

    struct Dialog: Decodable {
        var callid: String
        var id: UInt64?
        var state: Int32
        var fromTag: String
        var toTag: String
        var startTime: Int32
        var timeout: Int32
        var sockets: [String]
        var values: [String: String]?
        /// The name and the value of each profile.
        var profiles: [[String]]?
    }

    struct Pipe: Decodable {
        var pipeName: String
        var algorithm: Int32
        var limit: Int32
    }

    struct Listing: Decodable {
        var time: Double
        var node: Int32
        /// The latest time at which the listing may have been made.
        var until: Double?
        /// Not a listing: the node started at this time, without any state.
        var started: Bool?
        var contacts: [Contact]?
        var dialogs: [Dialog]?
        var pipes: [Pipe]?
        var profile: String?
        /// The sizes of a profile by value. `*` stands for all values together.
        var values: [String: Int]?
    }

    var listings: [Listing]

    /// The captures that have listings.
    static let captures = Corpus.captures.filter {
        FileManager.default.fileExists(atPath: Corpus.file($0, "listings.json").path)
    }

    static func of(_ capture: String) throws -> Listings {
        try JSONDecoder().decode(Listings.self, from: Data(contentsOf: Corpus.file(capture, "listings.json")))
    }
}

/// The packets of a capture by node: those that the node received and those that it sent.
struct ReplicaRecording {
    /// A packet to or from a node.
    struct Entry {
        var packet: Corpus.Packet
        var sender: Int32
        var release: Release
        var time: Double
    }

    /// The packets by node, in the order of the capture.
    private(set) var entries: [Int32: [Entry]] = [:]

    /// Returns the number of a node, which is the last byte of its address.
    static func node(_ address: IPEndpoint) -> Int32 { Int32(address.address.low & 0xFF) }

    init(_ capture: String) throws {
        var interpreter = Interpreter()
        var description = PacketDescription()
        for packet in try Corpus.contents(of: capture).packets {
            let source = ReplicaRecording.node(packet.origin.source)
            let destination = ReplicaRecording.node(packet.origin.destination)
            interpreter.interpret(packet.bytes.span.bytes, packet.header, from: packet.sender, into: &description)
            let release =
                Corpus.release(of: capture) ?? (source == 1 ? Release(3, 4, 18) : Release(4, 0, 1))
            let routing = description.routing
            let sender = routing?.source ?? source
            let entry = Entry(
                packet: packet, sender: sender, release: release,
                time: Double(packet.origin.time.nanosecondsSinceEpoch) / 1e9)
            // A relayed packet appears more than once. A packet that a node sends to several others counts once for the
            // sender.
            let body = packet.bytes.dropFirst(packet.header.bodyOffset).dropLast(routing == nil ? 0 : 4)
            let isCopy = (entries[source] ?? []).suffix(12).contains {
                $0.sender == source && entry.time - $0.time < 0.2 && $0.packet.header.type == packet.header.type
                    && $0.packet.bytes.dropFirst($0.packet.header.bodyOffset).dropLast(routing == nil ? 0 : 4)
                        .elementsEqual(body)
            }
            if source == sender, !isCopy { entries[source, default: []].append(entry) }
            if (routing?.destination ?? destination) == destination { entries[destination, default: []].append(entry) }
        }
    }
}

extension Replica {
    mutating func apply(_ entry: ReplicaRecording.Entry, into changes: inout ReplicaChanges) {
        let now = ReplicaTime(milliseconds: UInt64(entry.time * 1000))
        apply(
            entry.packet.bytes.span.bytes, entry.packet.header, from: entry.sender, release: entry.release, at: now,
            into: &changes)
    }

    /// Returns the contacts that are valid at `time`, in the form of a listing.
    func listedContacts(of node: Int32, at time: Double) -> [Listings.Contact] {
        func string(_ bytes: RawSpan) -> String { bytes.validatedString() ?? "?" }
        var listed: [Listings.Contact] = []
        contacts.forEachAoR { aor in
            for handle in contacts.contacts(of: aor) {
                guard let contact = contacts.contact(handle), contact.isValid(at: UInt64(time)) else { continue }
                var entry = Listings.Contact(
                    aor: contacts.name(of: aor) ?? "?", contact: string(contact.uri),
                    callid: string(contact.callID), cseq: contact.cseq, userAgent: string(contact.userAgent),
                    methods: contact.methods, q: contact.q)
                // The receiver rules do not apply to a node's own contacts, so their IDs are not compared.
                entry.contactId = contact.sender == node ? nil : "\(contact.contactID)"
                if !contact.path.isEmpty { entry.path = string(contact.path) }
                if !contact.received.isEmpty { entry.received = string(contact.received) }
                if !contact.attributes.isEmpty { entry.attr = string(contact.attributes) }
                if !contact.instance.isEmpty { entry.instance = string(contact.instance) }
                if !contact.socket.isEmpty { entry.socket = string(contact.socket) }
                entry.expires = contact.expires == 0 ? 0 : Int64(contact.expires) - Int64(time)
                listed.append(entry)
            }
        }
        return listed
    }
}
