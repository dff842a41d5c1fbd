package import BINMessages
import LibC

/// A file with the configuration of a member: either YAML, or an SQLite database with the table `clusterer`.
package struct ProvisioningFile: Sendable {
    package let path: String
    /// The content that takes the place of the present one.
    private var saved: [UInt8]?

    /// The maximum size of a YAML file, in bytes.
    package static let longest = 1 << 20

    package static let packaged = "/etc/opensips-bin/config.yaml"

    private static let magic = Array("SQLite format 3\0".utf8)

    package init(path: String) { self.path = path }

    package init(path: String, contents: [UInt8]) {
        self.path = path
        saved = contents
    }

    /// Reads the file. Only databases need the parameters, because a YAML file contains these values.
    /// - Parameters:
    ///   - cluster: the ID of the cluster whose rows are read.
    ///   - node: the ID of this node.
    ///   - release: the release of the cluster, which determines the meaning of some columns (CL-72).
    /// - Throws: ``ProvisioningError``, whose description begins with the path of the file.
    package func read(cluster: Int32?, node: Int32?, release: Release?) throws(ProvisioningError) -> Provisioning {
        // Such a URL usually has a password, so the error does not repeat it.
        if let scheme = path.firstMatch(of: /^([A-Za-z]+):\/\//)?.1 ?? (path.hasPrefix("sqlite:/") ? "sqlite" : nil) {
            throw ProvisioningError(
                scheme.lowercased() == "sqlite"
                    ? "an SQLite database is named by the path of its file, without sqlite:"
                    : "a file is expected, not a \(scheme) URL. For nodes in a database, ask a server with --mi")
        }
        do throws(ProvisioningError) {
            let bytes = try contents()
            if bytes.starts(with: Self.magic) {
                guard let cluster, let node, let release else {
                    throw ProvisioningError(
                        "to read a database, the cluster, the id of this node and the release are needed, too")
                }
                return try ClustererTable.read(path, cluster: cluster, node: node, release: release)
            }
            return try Provisioning(yaml: bytes)
        } catch {
            throw ProvisioningError("\(path): \(error)")
        }
    }

    /// Throws an error if the file has a password that all users can read.
    package func requirePrivate(_ settings: Provisioning) throws(ProvisioningError) {
        guard let secret = settings.secret, WholeFile(path).isPublic else { return }
        throw ProvisioningError(ExposedSecret(secret, in: path).description)
    }

    /// Returns the content of the file. If it is longer than ``longest``, the last bytes are missing.
    func contents() throws(ProvisioningError) -> [UInt8] {
        if let saved { return saved }
        do throws(SystemError) {
            return try WholeFile(path).contents(upTo: Self.longest + 1)
        } catch {
            // systemd gives each service a copy of the packaged file, which may be for root alone.
            if error.code == EACCES, path == Self.packaged, let folder = environmentVariable("CREDENTIALS_DIRECTORY"),
                let copy = try? WholeFile("\(folder)/config.yaml").contents(upTo: Self.longest + 1)
            {
                return copy
            }
            throw ProvisioningError("the file cannot be read: \(error)")
        }
    }
}
