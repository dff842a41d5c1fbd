/// The environment variables that replace keys of the configuration file, such as `OPENSIPS_BIN_HEAL`. Their values are YAML.
package struct SettingVariables: Sendable {
    /// A key comes after those that it depends on.
    private static let keys: [FileKey] = [
        .heal, .tags, .failover, .mirror, .state, .programs, .notify, .agent, .mi, .sipAddress, .certificate, .key,
        .trust,
        .flags, .dialogFlags, .dialogHashSize, .sockets,
    ]

    private let values: [(key: FileKey, text: String)]

    /// - Parameter variable: returns an environment variable. An empty one counts as missing.
    package init(_ variable: (String) -> String?) {
        values = Self.keys.compactMap { key in variable(Self.name(of: key)).flatMap { $0.isEmpty ? nil : (key, $0) } }
    }

    package var isEmpty: Bool { values.isEmpty }

    private static func name(of key: FileKey) -> String {
        "OPENSIPS_BIN_" + String(key.rawValue.uppercased().map { $0 == "-" ? "_" : $0 })
    }

    /// Returns the settings of a valid file with these values. Errors name the variable.
    package func applied(to file: ProvisioningFile?) throws(ProvisioningError) -> Provisioning {
        var entries: [(key: String, value: YAMLValue)] = []
        if let file, case .mapping(let written) = try YAMLReader.document(file.contents()).content { entries = written }
        var settings: Result<Provisioning, ProvisioningError> = .success(Provisioning())
        for (key, text) in values {
            func named(_ error: ProvisioningError) -> ProvisioningError {
                ProvisioningError("\(Self.name(of: key)): \(error)")
            }
            let value: YAMLValue
            do { value = try YAMLReader.document(Array(text.utf8)) } catch { throw named(error) }
            entries = entries.filter { $0.key != key.rawValue } + [(key.rawValue, value)]
            // A later variable may complete this one. Otherwise, the first one that fails is the cause.
            do {
                settings = .success(try Provisioning(YAMLValue(line: 1, content: .mapping(entries))))
            } catch {
                if case .success = settings { settings = .failure(named(error)) }
            }
        }
        return try settings.get()
    }
}
