import BINAnalysis
import BINCapture
import BINFormats
import BINMessages
import BINWire

/// The state of the interactive view: keys and packets change it, and ``screen()`` shows it.
struct PacketBrowser {
    enum View {
        /// One line per packet.
        case list
        /// Arrows between the nodes, above the details of the selected packet.
        case ladder
        /// The details of the selected packet.
        case details
        case help
    }

    /// The open views, the visible one last.
    var views = [View.list]
    private(set) var rows = 24
    private(set) var columns = 80
    /// The source of the packets, such as the name of a file.
    let title: String
    /// The part of the current file that has been read; nil at its end.
    var percentRead: UInt64?
    /// The reason why no more packets are read.
    var failure: String?

    private(set) var store = PacketStore()
    /// The numbers of the packets that match the query.
    private(set) var shown: [Int] = []
    /// The index of the selected packet in ``shown``.
    private(set) var selected = 0
    /// Whether the selection moves to each new packet.
    private var follows: Bool
    /// The packet that becomes selected again once the new query has been compared with it.
    private var anchor = 0

    private(set) var query = ""
    private(set) var isTyping = false
    /// The reason why the typed query is not valid. Then the previous one still applies.
    private(set) var problem: String?
    private var condition = PacketQuery.all
    /// The number of the next packet to compare with the query.
    private var next = 0
    /// The number of the next packet that has never been interpreted.
    private var nextUnknown = 0

    private var interpreter: Interpreter
    private var description = PacketDescription()
    /// How packets are printed in the list.
    var layout: PacketColumns
    /// The names of the nodes in the ladder.
    var lanes: [String] = []
    /// The first visible row of the list, and of the details.
    var listTop = 0
    var detailsTop = 0
    var showsBytes = false

    /// - Parameter follows: whether to show the newest packet, as for live traffic.
    init(title: String, layout: PacketColumns, interpreter: Interpreter, query: String = "", follows: Bool = false) {
        self.title = title
        self.layout = layout
        self.follows = follows
        self.interpreter = interpreter
        search(query)
    }

    // MARK: Packets

    /// Adds a packet, or bytes that break a framing rule. ``examine(_:)`` makes them visible.
    mutating func append(_ bytes: RawSpan, _ framing: Framing?, _ error: WireError? = nil, from origin: PacketOrigin) {
        store.append(bytes, framing, error, from: origin)
    }

    /// Compares up to `limit` packets with the query. Returns false if none are left.
    mutating func examine(_ limit: Int) -> Bool {
        if let oldest = shown.first, oldest < store.numbers.lowerBound {
            let dropped = shown.firstIndex { $0 >= store.numbers.lowerBound } ?? shown.count
            shown.removeFirst(dropped)
            selected = max(0, selected - dropped)
        }
        next = max(next, store.numbers.lowerBound)
        let end = min(next + limit, store.numbers.upperBound)
        while next < end {
            if matches(next) {
                shown.append(next)
                if follows { anchor = next }
                if next <= anchor { selected = shown.count - 1 }
            }
            next += 1
        }
        return next < store.numbers.upperBound
    }

    private mutating func matches(_ number: Int) -> Bool {
        if case .all = condition, number < nextUnknown { return true }
        let condition = condition
        return read(number) { header, description, bytes, entry in
            condition.matches(bytes, header, description, from: entry.origin)
        }
    }

    /// Interprets a packet. The header is nil for bytes that break a framing rule.
    mutating func read<Result>(
        _ number: Int, _ body: (PacketHeader?, PacketDescription, RawSpan, PacketStore.Entry) -> Result
    ) -> Result {
        let store = store
        return store.withPacket(number) { entry, bytes in
            guard entry.error == nil, let framing = entry.framing,
                let header = try? PacketHeader(datagram: bytes, framing: framing)
            else { return body(nil, description, bytes, entry) }
            interpreter.interpret(bytes, header, from: entry.origin.source.address, into: &description)
            if number >= nextUnknown {
                layout.learn(description, from: entry.origin)
                nextUnknown = number + 1
            }
            return body(header, description, bytes, entry)
        }
    }

    /// Adapts the view to the size of the terminal. On a very small terminal, a part of it is not visible.
    mutating func resize(rows: Int, columns: Int) {
        self.rows = min(max(rows, 8), 1000)
        self.columns = min(max(columns, 40), 1000)
    }

    // MARK: Keys

    /// Reacts to a key. Returns false if the user wants to leave.
    mutating func press(_ key: Key) -> Bool {
        if key == .interrupt { return false }
        if isTyping {
            type(key)
            return true
        }
        switch (key, views[views.count - 1]) {
        case (.character("q"), .list): return false
        case (.escape, .list): if !query.isEmpty { search("") }
        case (.character("q"), _), (.escape, _), (.backspace, _): if views.count > 1 { views.removeLast() }
        case (_, .help): views.removeLast()
        case (.character("?"), _): views.append(.help)
        case (.character("/"), _), (.character("f"), _): isTyping = true
        case (.character("x"), _): showsBytes.toggle()
        case (.character("s"), _): searchSubject()
        case (.enter, .list): open(.ladder)
        case (.enter, .ladder): open(.details)
        case (.left, _): move(to: selected - 1)
        case (.right, _): move(to: selected + 1)
        case (_, .details): detailsTop = max(0, detailsTop + distance(key, page: rows - 3))
        default: move(to: selected + distance(key, page: views.last == .ladder ? rows / 2 - 2 : rows - 2))
        }
        return true
    }

    private mutating func open(_ view: View) {
        guard !shown.isEmpty else { return }
        detailsTop = 0
        views.append(view)
    }

    /// Returns by how many lines a key moves.
    private func distance(_ key: Key, page: Int) -> Int {
        switch key {
        case .up, .character("k"): -1
        case .down, .character("j"): 1
        case .pageUp: -page
        case .pageDown, .character(" "): page
        case .home, .character("g"): -(1 << 40)
        case .end, .character("G"): 1 << 40
        default: 0
        }
    }

    private mutating func move(to index: Int) {
        follows = index >= shown.count
        selected = max(0, min(index, shown.count - 1))
        anchor = shown.isEmpty ? 0 : shown[selected]
        detailsTop = 0
    }

    // MARK: Search

    private mutating func type(_ key: Key) {
        switch key {
        case .enter: isTyping = false
        case .escape:
            isTyping = false
            search("")
        case .backspace: search(String(query.dropLast()))
        case .character(let character): search(query + String(character))
        default: break
        }
    }

    private mutating func search(_ text: String) {
        query = text
        do throws(PacketFilter.SyntaxError) {
            condition = try PacketQuery(text, catalogue: interpreter.catalogue)
            problem = nil
        } catch {
            problem = error.description
            return
        }
        shown = []
        selected = 0
        listTop = 0
        next = 0
        // So that the next key already finds packets.
        _ = examine(1000)
    }

    /// Searches the packets about the same phone, call or other subject as the selected one.
    private mutating func searchSubject() {
        guard !shown.isEmpty else { return }
        let subject = read(shown[selected]) { _, description, bytes, _ -> String? in
            let field = ["aor", "callid", "pipeName", "profileName", "user", "capability"].lazy.compactMap { name in
                description.nodes.first { $0.kind == .text && $0.name.description == name && $0.text.length > 0 }
            }.first
            guard let field, let value = field.text.string(in: bytes), !value.contains("\"") else { return nil }
            return "\(field.name)=\"\(value)\""
        }
        if let subject { search(subject) }
    }
}
