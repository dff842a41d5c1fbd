package import BINMessages

/// A parameter of a module, as the releases of OpenSIPS have it. The file `parameters.txt` lists them.
package struct ModuleParameter: Sendable {
    package enum ValueType: String, Sendable {
        case number = "int"
        case text = "str"
        case either = "any"
    }

    /// A line `modparam` of a configuration, without its value.
    package struct Use: Hashable, Sendable {
        package let module: String
        package let name: String
        package let type: ValueType

        /// The form in ``ServerSettings/values``.
        var text: String { "\(module) \(name) \(type.rawValue)" }

        /// Returns whether a release starts with this line.
        package func isAccepted(by release: Release) -> Bool {
            ModuleParameter.all(of: module, in: release).contains { $0.accepts(self) }
        }

        /// Whether all releases start with this line.
        var isAlwaysAccepted: Bool {
            ModuleParameter.byModule[module]?.contains {
                $0.accepts(self) && $0.releases == [ModuleParameter.allReleases]
            } == true
        }
    }

    package let module: String
    package let name: String
    package let type: ValueType
    private let releases: [ClosedRange<Release>]
    /// The parameter that has replaced this one, as `module.parameter`.
    package let successor: String?

    private static let allReleases = Release.known[0]...Release.known[Release.known.count - 1]

    package static let byModule: [String: [ModuleParameter]] = Dictionary(
        grouping: String(decoding: PackageResources.parameters_txt, as: UTF8.self).split(separator: "\n").compactMap(
            Self.init),
        by: \.module)

    /// Returns nil for a comment.
    private init?(_ line: Substring) {
        let words = line.split(separator: " ").map(String.init)
        guard words.count > 3, !line.hasPrefix("#"), let type = ValueType(rawValue: words[2]) else { return nil }
        (module, name, self.type) = (words[0], words[1], type)
        releases = words[3].split(separator: ",").compactMap { range in
            let ends = range.split(separator: "-").compactMap { Release($0) }
            return ends.first.map { $0...(ends.count > 1 ? ends[1] : Self.allReleases.upperBound) }
        }
        successor = words.count > 4 ? words[4].contains(".") ? words[4] : "\(words[0]).\(words[4])" : nil
    }

    /// The parameter as `module.parameter`.
    package var key: String { "\(module).\(name)" }

    package var firstRelease: Release? { releases.first?.lowerBound }
    package var lastRelease: Release? { releases.last?.upperBound }

    private func accepts(_ use: Use) -> Bool { name == use.name && (type == use.type || type == .either) }

    /// Returns the parameters of a module in a release. A point release that is not known yet has those of the newest known one.
    package static func all(of module: String, in release: Release) -> [ModuleParameter] {
        let known = release.treatedAs ?? release
        return (byModule[module] ?? []).filter { $0.releases.contains { $0.contains(known) } }
    }

    /// Returns the entries for a key such as `dialog.db_url`. A parameter has several if its type has changed.
    package static func named(_ key: String) -> [ModuleParameter] {
        (byModule[String(key.prefix { $0 != "." })] ?? []).filter { $0.key == key }
    }
}

extension ServerSettings {
    /// The parameters of the file that some release refuses.
    package var doubtfulParameters: [ModuleParameter.Use] {
        (values[Self.parameters] ?? []).compactMap { text in
            let words = text.split(separator: " ").map(String.init)
            guard words.count == 3, let type = ModuleParameter.ValueType(rawValue: words[2]) else { return nil }
            return ModuleParameter.Use(module: words[0], name: words[1], type: type)
        }
    }
}
