import ArgumentParser
import BINCapture
package import BINMessages
import BINServices
import BINWire

struct SendContactCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "contact",
        abstract: "Register, change or remove contacts on a node.",
        discussion: """
            opensips-bin send contact --to udp:127.0.0.1:5555 --release 2.1 --aor alice \\
                --contact sip:alice@10.0.0.1

            opensips-bin send contact --to tcp:127.0.0.1:5555 \\
                --as-member bin:127.0.0.2:5555 --id 2 --to-node 1 --release 4.0 \\
                --aor user{n} --contact sip:user{n}@10.0.0.1 --count 100000

            With --count, {n} in --aor, --contact, --call-id and --received becomes the number of the contact, from 1 on. As \
            OpenSIPS does, the command sends the AoR before its first contact.

            Exit status: see send --help.
            """)

    @OptionGroup var target: TargetArguments

    @OptionGroup(title: "Nodes") var nodes: NodeArguments

    @Option(help: "insert, update or delete.")
    var action = ContactPublisher.Action.insert

    @Option(help: "The address of record: USER, or USER@DOMAIN if the nodes use domains.")
    var aor: String

    @Option(help: "The contact URI.")
    var contact: String

    @Option(help: "The name of the table that contains the contact.")
    var domain = "location"

    @Option(
        name: .customLong("call-id"), help: "The Call-ID of the REGISTER. Default: made from the AoR and the number.")
    var callid: String?

    @Option(help: "The CSeq of the REGISTER.")
    var cseq: Int32 = 1

    @Option(help: "Seconds until the contact expires; 0 for never.")
    var expires: UInt32 = 3600

    @Option(help: "The preference, from 0 to 1.")
    var q: Double?

    @Option(help: "The User-Agent of the REGISTER.")
    var userAgent = "opensips-bin"

    @Option(help: "The source address of the REGISTER as a URI, such as sip:192.0.2.7:5060.")
    var received = ""

    @Option(help: "The value of the Path header.")
    var path = ""

    @Option(help: "Additional attributes of the registration, as free text.")
    var attr = ""

    @Option(
        help:
            "The socket that received the REGISTER, such as udp:10.0.0.1:5060. 2.1 and 2.2 accept only their own sockets."
    )
    var sock = ""

    @Option(
        name: .customLong("kv"),
        help: "A key and value of the contact, KEY=VALUE; may be repeated. 7 and -7 are numbers, 007 and +7 are text.")
    var keyValues: [String] = []

    @Option(name: .customLong("kv-text"), help: "Like --kv, but the value is always text.")
    var keyTexts: [String] = []

    @Option(help: "The number of contacts.")
    var count = 1

    func validate() throws {
        _ = try nodes.routing()
        guard count > 0 else { throw ValidationError("--count must be above 0") }
        if let q, !(0...1).contains(q) { throw ValidationError("--q must be from 0 to 1") }
        guard (keyValues + keyTexts).allSatisfy({ $0.contains("=") }) else {
            throw ValidationError("--kv must be KEY=VALUE")
        }
    }

    func run() async throws { try await target.send(try nodes.producing { NumberedContacts(self, $0, $1) }, nodes) }

    /// The contact without the texts that can contain a number.
    fileprivate func template(now: UInt64) -> Contact {
        let expires = expires == 0 ? Contact.permanent : now + UInt64(expires)
        var contact = Contact(AddressOfRecord("", domain: domain), uri: "", expires: expires)
        contact.cseq = cseq
        contact.q = q.map { Int32(($0 * 1000).rounded()) } ?? -1
        contact.userAgent = userAgent
        contact.path = path
        contact.attributes = attr
        contact.socket = sock
        contact.lastModified = now
        for (index, entry) in (keyValues + keyTexts).enumerated() {
            let parts = entry.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
            let number = Int32(parts[1]).flatMap { index < keyValues.count && "\($0)" == parts[1] ? $0 : nil }
            contact.keyValues[String(parts[0])] = number.map { .integer($0) } ?? .string(String(parts[1]))
        }
        return contact
    }
}

extension ContactPublisher.Action: ExpressibleByArgument {}

/// A text in which `{n}` stands for a number.
private struct NumberedText {
    private let parts: [String]

    init(_ text: String) {
        parts = text.split(separator: "{n}", omittingEmptySubsequences: false).map(String.init)
    }

    func callAsFunction(_ number: String) -> String {
        parts.dropFirst().reduce(into: parts[0]) { text, part in
            text += number
            text += part
        }
    }
}

private final class NumberedContacts: PacketSupply {
    private let action: ContactPublisher.Action
    private let count: Int
    private let template: Contact
    private let domain: String
    private let aor: NumberedText
    private let uri: NumberedText
    private let callID: NumberedText
    private let received: NumberedText
    private var publisher: ContactPublisher
    private let framing: Framing
    private var number = 0
    /// The packet of a contact. It waits here while the packet of its address of record is sent.
    private var pending: [[UInt8]] = []

    init(_ command: SendContactCommand, _ producer: consuming ReplicationProducer, _ framing: Framing) {
        action = command.action
        count = command.count
        template = command.template(now: UInt64(max(0, CaptureTime.now.nanosecondsSinceEpoch / 1_000_000_000)))
        domain = command.domain
        aor = NumberedText(command.aor)
        uri = NumberedText(command.contact)
        callID = NumberedText(command.callid ?? "{n}-\(command.aor)")
        received = NumberedText(command.received)
        publisher = ContactPublisher(producer)
        self.framing = framing
    }

    func next() throws -> OutgoingPacket? {
        if let packet = pending.popLast() { return OutgoingPacket(bytes: packet, framing: framing) }
        guard number < count else { return nil }
        number += 1
        do throws(ProductionFailure) {
            return OutgoingPacket(bytes: try packet("\(number)"), framing: framing)
        } catch {
            throw UnusablePacket("contact \(number): \(error)")
        }
    }

    private func packet(_ number: String) throws(ProductionFailure) -> [UInt8] {
        let record = AddressOfRecord(aor(number), domain: domain)
        var contact = template
        contact.aor = record
        contact.uri = uri(number)
        contact.callID = callID(number)
        contact.received = received(number)
        try publisher.append(action, contact, to: &pending)
        return pending.removeFirst()
    }
}
