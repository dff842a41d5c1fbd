/// The rights that the packaged service needs to use the files of a server. It has a user of its own, and sees a read-only system.
package struct ServiceRights: Equatable, Sendable {
    /// A use of a path, which is absolute and has no links.
    package enum Need: Sendable {
        case configuration(String)
        /// The FIFO or the socket of the management interface.
        case requests(String)
        /// The `reply_dir` of `mi_fifo`.
        case replies(String)
    }

    package struct Permissions: Sendable {
        let mode: UInt32
        /// Nil if the service must not join the group, as for that of root.
        let group: String?

        package init(mode: UInt32, group: String?) { (self.mode, self.group) = (mode, group) }
    }

    /// The settings of the unit, such as `SupplementaryGroups=opensips`.
    package private(set) var settings: Set<String> = []
    /// What the operator must do where no setting helps, as sentences.
    package private(set) var remedies: [String] = []

    private static let (read, write, search): (UInt32, UInt32, UInt32) = (4, 2, 1)

    /// - Parameter permissions: returns those of a path; nil if it does not exist.
    package init(_ needs: [Need], permissions: (String) -> Permissions?) {
        for need in needs {
            let (path, bits, remedy): (String, UInt32, String) =
                switch need {
                case .configuration(let path): (path, Self.read, "give it the group of the server, and run 'chmod g+r'")
                case .requests(let path):
                    (path, Self.write, "set 'fifo_mode' or 'unix_socket_mode' to 0660, with a group other than root")
                case .replies(let path):
                    (
                        path, Self.write | Self.search,
                        "let the group of the server write there, or remove 'reply_dir' of mi_fifo"
                    )
                }
            let folders = path.indices.dropFirst().filter { path[$0] == "/" }.map { String(path[..<$0]) }
            let uses =
                folders.map { ($0, Self.search, "give it the group of the server, and run 'chmod g+x'") } + [
                    (path, bits, remedy)
                ]
            for (path, bits, remedy) in uses {
                guard let found = permissions(path), found.mode & bits != bits else { continue }
                if let group = found.group, found.mode >> 3 & bits == bits {
                    settings.insert("SupplementaryGroups=\(group)")
                } else if case let sentence = "The service may not use \(path): \(remedy).",
                    !remedies.contains(sentence)
                {
                    remedies.append(sentence)
                }
            }
            if case .replies = need { allowWriting(to: path) }
        }
    }

    private mutating func allowWriting(to folder: String) {
        guard !(folder + "/").hasPrefix("/tmp/") else { return }
        // systemd creates the folder of a server in /run anew at each start, which would undo a setting for that folder.
        let path = folder.hasPrefix("/run/") ? "/run" : folder
        guard path.wholeMatch(of: /[A-Za-z0-9._\/-]+/) != nil else {
            return remedies.append("Run 'systemctl edit opensips-bin', and add \(path) to ReadWritePaths.")
        }
        settings.insert("ReadWritePaths=-\(path)")
    }

    /// Returns the settings that the text of a unit lacks.
    package func settings(missingIn unit: String) -> [String] {
        settings.subtracting(unit.split(whereSeparator: \.isNewline).map(String.init)).sorted()
    }
}
