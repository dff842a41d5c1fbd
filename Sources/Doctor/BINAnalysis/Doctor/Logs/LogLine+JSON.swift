import BINFormats

extension LogLine {
    /// Reads the JSON formats of the server, or a line that the journal or a container has wrapped in JSON.
    /// Returns nil if the bytes are no such object.
    static func readJSON(_ bytes: ArraySlice<UInt8>, after start: ArraySlice<UInt8>, depth: Int) -> Reading? {
        let prefix = LogPrefix(start.dropLast(start.reversed().starts(with: "@cee: ".utf8.reversed()) ? 6 : 0))
        guard depth < 3, bytes.dropFirst().first(where: { $0 != 32 }) == UInt8(ascii: "\""),
            prefix.canPrecedeMessage(expectsProcess: false), let object = object(in: bytes)
        else { return nil }
        let value = object["message"] ?? object["msg"] ?? object["MESSAGE"] ?? object["log"]
        // The journal writes a message with control characters as a list of numbers.
        guard let message = value?.bytes ?? value?.array?.map({ UInt8(truncatingIfNeeded: $0.integer ?? 32) }) else {
            return .otherProgram
        }
        let process = object["pid"]?.integer.map(Int.init) ?? object["proc"]?["id"]?.string.flatMap { Int($0) }
        let module = (object["module"] ?? object["subsys"])?.string
        let function = (object["function"] ?? object["native"]?["function"])?.string
        if let name = (object["level"] ?? object["pri"])?.string, let level = levels[name],
            process != nil || function != nil
        {
            let origin = module.flatMap { module in function.map { "\(module.prefix(40)):\($0.prefix(80))" } }
            let text = cleaned(message)
            let source = Array("\(name):\(origin.map { "\($0): " } ?? "")".utf8) + text
            return .message(LogLine(level, origin ?? script, process: process, text: text[...], source: source[...]))
        }
        let program = (object["SYSLOG_IDENTIFIER"] ?? object["_COMM"])?.string
        let mark = program.map { "\($0)[\(object["_PID"]?.string ?? "0")]: " } ?? ""
        return read(Array(mark.utf8) + message, depth: depth + 1)
    }

    /// Parses an object, also one before other text, and one that was cut off in a string.
    private static func object(in bytes: ArraySlice<UInt8>) -> JSONValue? {
        let whole = bytes.lastIndex(of: UInt8(ascii: "}")).flatMap {
            try? JSONParser.parse(Array(bytes[...$0]), isStrict: false)
        }
        let cut = bytes.reversed().drop { $0 == UInt8(ascii: "\\") }.reversed()
        return whole ?? (try? JSONParser.parse(Array(cut) + Array("\"}".utf8), isStrict: false))
    }
}
