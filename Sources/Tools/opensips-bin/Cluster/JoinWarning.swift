import BINFormats
import BINProvisioning
import Synchronization

/// The warning before a command joins a cluster (DL-35).
enum JoinWarning {
    private static let wasPrinted = Atomic(false)

    /// Prints the warning once, unless the configuration file or the environment turns it off.
    /// - Parameter file: the configuration; nil for that of the default file.
    static func print(_ file: Provisioning? = nil) {
        let file =
            file
            ?? ClusterFile.standard.flatMap {
                try? ProvisioningFile(path: $0).read(cluster: 1, node: nil, release: nil)
            }
        guard file?.warnsBeforeJoining ?? true, ClusterFile.environment("JOIN_WARNING") != "false",
            !wasPrinted.exchange(true, ordering: .relaxed)
        else { return }
        Terminal.complain(
            """
            warning: joining makes servers with a backup sharing tag sync their dialogs, which can lose calls, unless \
            cluster_auto_sync of the module dialog is 0. To look passively, run doctor, contacts and the like on a server with \
            --local, or with --mi. 'join-warning: false' in the configuration file turns this off
            """)
    }
}
