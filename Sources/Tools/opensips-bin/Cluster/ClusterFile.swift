import ArgumentParser
import BINCluster
import BINProvisioning
import BINWire
import LibC

/// The configuration file that describes a cluster and this node.
enum ClusterFile {
    /// The file that commands read if no option names one; nil if there is none.
    static var standard: String? {
        if let path = environment("CONFIG") { return path.isEmpty ? nil : path }
        return standardPaths.first { access($0, R_OK) == 0 }
    }

    /// The user who has started this process with sudo; nil without sudo.
    static var sudoUser: uid_t? { geteuid() == 0 ? variable("SUDO_UID").flatMap { uid_t($0) } : nil }

    private static var standardPaths: [String] {
        let home = variable("XDG_CONFIG_HOME") ?? variable("HOME").map { "\($0)/.config" }
        return [home.map { "\($0)/opensips-bin.yaml" }, ProvisioningFile.packaged].compactMap { $0 }
    }

    /// Returns the path of a file that a configuration file names. Relative paths begin at its folder.
    static func resolve(_ name: String, from path: String?) -> String {
        guard !name.hasPrefix("/"), let path, let slash = path.lastIndex(of: "/") else { return name }
        return path[...slash] + name
    }

    /// Returns the value of an environment variable whose name begins with `OPENSIPS_BIN_`; nil if it is not set.
    static func environment(_ name: String) -> String? {
        environmentVariable("OPENSIPS_BIN_\(name)")
    }

    private static func variable(_ name: String) -> String? {
        environmentVariable(name).flatMap { $0.isEmpty ? nil : $0 }
    }
}

extension Provisioning {
    /// Replaces the id and the address of this node by those in the environment.
    mutating func applyEnvironment() throws {
        if let id = ClusterFile.environment("ID") {
            guard let id = Int32(id), id > 0 else { throw ValidationError("OPENSIPS_BIN_ID: '\(id)' is not a node id") }
            node = id
        }
        if let listen = ClusterFile.environment("LISTEN") {
            guard let endpoint = BINEndpoint(typedNodeURL: listen) else {
                throw ValidationError("OPENSIPS_BIN_LISTEN: '\(listen)' is not an address of a node")
            }
            url = endpoint
        }
    }

    /// Returns the node that an option names: as `ID=URL`, or by the ID of a node in the file.
    func node(named text: String) throws -> NodeConfiguration {
        if let id = Int32(text) {
            if let node = nodes.first(where: { $0.node == id }) { return node }
            throw ValidationError(
                "no configuration file describes node \(id): write ID=URL, such as 1=bin:127.0.0.1:5555")
        }
        let parts = text.split(separator: "=", maxSplits: 1)
        guard parts.count == 2, let id = Int32(parts[0]), let url = BINEndpoint(typedNodeURL: String(parts[1])) else {
            throw ValidationError("'\(text)' is not a node: write ID=URL, such as 1=bin:127.0.0.1:5555")
        }
        return NodeConfiguration(node: id, url: url)
    }
}
