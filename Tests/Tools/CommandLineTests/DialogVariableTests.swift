import Foundation
import Testing

/// The variables of calls in recordings of 4.0.4.
@Suite struct DialogVariableTests {
    private static let capture = "\(Tool.captures)/4.0.4/dialog-booleans"

    private enum Value: Decodable, Equatable {
        case text(String)
        case number(Int)
        case boolean(Bool)

        init(from decoder: any Decoder) throws {
            let value = try decoder.singleValueContainer()
            if let isTrue = try? value.decode(Bool.self) {
                self = .boolean(isTrue)
            } else if let number = try? value.decode(Int.self) {
                self = .number(number)
            } else {
                self = .text(try value.decode(String.self))
            }
        }
    }

    private struct Call: Decodable {
        struct Variable: Decodable {
            var name: String
            var type: Int
            var value: Value
        }

        var callid: String
        var vars: [Variable]
    }

    private struct Truth: Decodable { var variables: [String: [String: Value]] }

    private func variables(in capture: String, on node: Int) async throws -> [String: [String: Value]] {
        let result = try await Tool.run(["dialogs", capture, "--node", "\(node)", "--json"])
        #expect(!result.errors.contains("cannot be read"))
        var variables: [String: [String: Value]] = [:]
        for call in try result.lines.map({ try JSONDecoder().decode(Call.self, from: Data($0.utf8)) }) {
            for variable in call.vars {
                let value = variable.type == 3 ? .boolean(variable.value != .number(0)) : variable.value
                variables[call.callid, default: [:]][variable.name] = value
            }
        }
        return variables
    }

    @Test func `the calls have the variables that their server listed`() async throws {
        let file = URL(fileURLWithPath: "\(Self.capture).truth.json")
        let truth = try JSONDecoder().decode(Truth.self, from: Data(contentsOf: file))
        #expect(try await variables(in: "\(Self.capture).pcap", on: 2) == truth.variables)
    }

    @Test(arguments: [1, 2]) func `a deleted variable in a sync hides no other one`(node: Int) async throws {
        let found = try await variables(in: "\(Tool.captures)/4.0.4/dialog-deleted-value.pcap", on: node)
        #expect(found["prepaid"] == ["prepaid": .boolean(true), "credit": .number(-25), "dlgX_shtag": .text("one")])
    }

    @Test func `a variable of an unknown type is printed unchanged, and its call is named`() async throws {
        var bytes = try Data(contentsOf: URL(fileURLWithPath: "\(Self.capture).pcap"))
        while let range = bytes.range(of: Data("prepaid#3#".utf8)) {
            bytes.replaceSubrange(range, with: "prepaid#4#".utf8)
        }
        let file = FileManager.default.temporaryDirectory.appendingPathComponent("\(UUID().uuidString).pcap")
        try bytes.write(to: file)
        defer { try? FileManager.default.removeItem(at: file) }
        let listed = try await Tool.run(["dialogs", file.path, "--json"])
        #expect(listed.output.contains("prepaid#4#1|account#1#4711|"))
        #expect(listed.errors.contains("variables or profiles of 1 call cannot be read: prepaid"))
        let diagnosed = try await Tool.run(["doctor", file.path])
        #expect(diagnosed.status != 0 && diagnosed.output.contains("unreadable-records"))
    }

    @Test func `the JSON of packets with Booleans converts back to the same packets`() async throws {
        let json = try await Tool.run(["inspect", "--json", "\(Self.capture).pcap"])
        #expect(json.status == 0 && json.output.contains(#"{"name":"barred","type":3,"value":0}"#))
        let edited = json.output.replacing(#""type":3,"value":1}"#, with: #""type":3,"value":true}"#)
        let raw = try await Tool.run(["convert", "--raw", "-", "-"], input: Data(edited.utf8))
        #expect(raw.status == 0)
        #expect(raw.output.contains("barred#3#0|dlgX_shtag#1#one|credit#2#-25|prepaid#3#1|account#1#4711|"))
    }

    @Test func `a later patch release is shown by its name`() async throws {
        let result = try await Tool.run(["compat", "4.0.9", "3.6.40"])
        #expect(result.status == 0 && result.output.hasPrefix("4.0.9 → 3.6.40\n"))
        #expect(result.output.contains("a Boolean variable, and all variables after it"))
    }
}
