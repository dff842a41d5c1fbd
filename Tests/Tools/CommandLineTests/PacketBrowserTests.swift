import BINCapture
import BINFormats
import BINMessages
import BINWire
import Testing

@testable import opensips_bin

@Suite struct PacketBrowserTests {
    /// Opens a capture in a terminal of 80 × 24 characters.
    private func browser(_ capture: String, rows: Int = 24, columns: Int = 80) throws -> PacketBrowser {
        var sink = InteractiveInspection.Sink(
            browser: PacketBrowser(title: capture, layout: PacketColumns(), interpreter: Interpreter()))
        try PacketAssembler.read("\(Tool.captures)/\(capture).pcap", into: &sink)
        sink.browser.resize(rows: rows, columns: columns)
        while sink.browser.examine(100) {}
        return sink.browser
    }

    /// Presses a key that does not leave the view.
    private func press(_ key: Key, in browser: inout PacketBrowser) {
        let isOpen = browser.press(key)
        #expect(isOpen)
    }

    private func type(_ text: String, into browser: inout PacketBrowser) {
        for character in text { press(character == "\n" ? .enter : .character(character), in: &browser) }
        while browser.examine(100) {}
    }

    private func text(_ browser: inout PacketBrowser) -> [String] {
        let screen = browser.screen()
        return (0..<screen.rows).map(screen.text(row:))
    }

    @Test func `the list scrolls with the selected packet`() throws {
        var browser = try browser("4.0.1/usrloc")
        #expect(text(&browser)[0] == "4.0.1/usrloc  packet 1 of 126")
        #expect(text(&browser)[1].contains("PING"))
        _ = browser.press(.end)
        #expect(text(&browser)[0] == "4.0.1/usrloc  packet 126 of 126")
        _ = browser.press(.pageUp)
        #expect(browser.selected == 125 - 22)
        _ = browser.press(.home)
        _ = browser.press(.up)
        #expect(browser.selected == 0)
    }

    @Test func `typing shows only packets with the text, and Esc shows all again`() throws {
        var browser = try browser("4.0.1/usrloc")
        type("/ALICE", into: &browser)
        let count = browser.shown.count
        #expect((1..<126).contains(count))
        #expect(text(&browser)[1...count].allSatisfy { $0.contains("alice") || $0.contains("SYNC") })
        #expect(text(&browser).last?.hasPrefix("/ALICE▏") == true)
        type("\n", into: &browser)
        _ = browser.press(.down)
        let selected = browser.shown[browser.selected]
        _ = browser.press(.escape)
        while browser.examine(100) {}
        #expect(browser.shown.count == 126)
        #expect(browser.shown[browser.selected] == selected, "the packet stays selected")
    }

    @Test func `a filter can be typed, and a wrong one is explained`() throws {
        var browser = try browser("4.0.1/usrloc")
        type("/aor=bob && message=contact-insert", into: &browser)
        #expect(browser.shown.count == 1)
        _ = browser.press(.escape)
        type("/phone=1", into: &browser)
        #expect(browser.problem?.contains("no key 'phone'") == true)
        #expect(text(&browser).last?.contains("no key 'phone'") == true)
        #expect(browser.shown.count == 3, "the list still has the packets with the text 'phone'")
    }

    @Test func `one key finds the packets about the same phone`() throws {
        var browser = try browser("4.0.1/usrloc")
        type("/aor=bob\ns", into: &browser)
        #expect(browser.query == "aor=\"bob\"")
        #expect(browser.shown.count > 1)
    }

    @Test func `the ladder has an arrow per packet, above the details`() throws {
        var browser = try browser("4.0.1/clusterer-mesh3")
        type("/SHTAG\n\n", into: &browser)
        let ladder = text(&browser)
        #expect(ladder[1].split(separator: " ").joined(separator: " ") == "node 1 node 2 node 3")
        #expect(ladder[2].contains("─ SHTAG_ACTIVE ─"), "\(ladder)")
        #expect(ladder[2].contains("▶") != ladder[2].contains("◀"))
        #expect(ladder.contains { $0.contains("tagName: \"vip1\"") })
        type("x", into: &browser)
        #expect(text(&browser).contains { $0.contains("50 34 50 34") || $0.contains("magic") }, "\(text(&browser))")
        type("\n", into: &browser)
        #expect(browser.views.last == .details)
        for _ in 0..<2 { _ = browser.press(.escape) }
        #expect(browser.views == [.list])
        let isOpen = browser.press(.character("q"))
        #expect(!isOpen)
    }

    @Test func `every view of every packet can be drawn at any size`() throws {
        for (rows, columns) in [(0, 0), (9, 41), (24, 80), (60, 250)] {
            for capture in ["2.1/dialog", "3.1/relay", "3.4.18/tm-anycast"] {
                var browser = try browser(capture, rows: rows, columns: columns)
                type("?", into: &browser)
                _ = browser.screen()
                type("q\n", into: &browser)
                for _ in 0..<browser.shown.count {
                    let screen = browser.screen()
                    #expect(screen.rows >= rows && screen.columns >= columns)
                    _ = browser.press(.right)
                }
                type("\n", into: &browser)
                _ = browser.press(.end)
                _ = browser.screen()
            }
        }
    }

    @Test func `a view without packets ignores keys`() {
        var browser = PacketBrowser(title: "lo", layout: PacketColumns(), interpreter: Interpreter(), follows: true)
        type("\nsx", into: &browser)
        for key in [Key.up, .down, .end, .pageUp, .left, .right, .escape] { press(key, in: &browser) }
        #expect(text(&browser)[0] == "lo  no packets")
    }

    @Test func `above a limit of memory the oldest packets are dropped`() {
        var store = PacketStore(limit: 2 << 20)
        let origin = PacketOrigin(
            time: .now, transport: .tcp, source: IPEndpoint(.unspecified, port: 0),
            destination: IPEndpoint(.unspecified, port: 0))
        for number in 0..<50 {
            let bytes = [UInt8](repeating: UInt8(number), count: 100_000)
            store.append(bytes.span.bytes, .v2_3, from: origin)
        }
        #expect(store.numbers == 30..<50)
        for number in store.numbers {
            store.withPacket(number) { _, bytes in
                #expect(bytes.byteCount == 100_000 && bytes.unsafeLoad(as: UInt8.self) == UInt8(number))
            }
        }
    }

    @Test(
        arguments: [
            ([0x1B], [.escape]), ([0x1B, 0x5B, 0x41], [.up]),
            (Array("a\u{1B}[6~é\r".utf8), ["a", .pageDown, "é", .enter]),
            ([0x1B, 0x4F, 0x52], ["/"]), ([0x1B, 0x5B, 0x39], []), ([0xFF, 0x71], ["q"]),
            ([3, 0x7F, 1], [.interrupt, .backspace]),
        ] as [([UInt8], [Key])])
    func `bytes of a terminal become keys`(bytes: [UInt8], keys: [Key]) {
        #expect(KeyParser.keys(in: bytes) == keys)
    }

    @Test func `only changed rows are drawn, and never control characters`() {
        var screen = Screen(rows: 3, columns: 10)
        screen.write("one", row: 0, column: 0)
        screen.write("a\u{1B}[2Jb日本語", .message, row: 1, column: 0)
        let terminal = Terminal(hasColour: false)
        #expect(screen.text(row: 1) == "a·[2Jb日本")
        var next = screen
        #expect(next.changes(from: screen, terminal) == "")
        next.write("two", row: 2, column: 1)
        #expect(next.changes(from: screen, terminal) == "\u{1B}[3;1H\u{1B}[K two")
    }
}

extension Key: ExpressibleByExtendedGraphemeClusterLiteral {
    public init(extendedGraphemeClusterLiteral character: Character) { self = .character(character) }
}
