public import BINMessages
package import BINReplica
public import Logging

extension Cluster {
    /// The settings that most programs leave as they are.
    public struct Options: Sendable {
        /// The id of the cluster to join.
        public var cluster: Int32
        /// The release of the servers; nil to detect that of each. Joining servers before 3.3 needs it.
        public var release: Release?
        /// The timeout for connecting or joining, for a current copy, and for each confirmation.
        public var timeout: Duration
        /// Whether contacts count as published although a server is down. It gets them only if it syncs later.
        public var skipsDownServers = false
        /// Whether to join without evidence that this is harmless. Servers can then delete calls that have no sharing tag,
        /// unless their `cluster_auto_sync` is 0. `OPENSIPS_BIN_ALLOW_DIALOG_SYNC=true` in the environment has the same effect.
        public var allowsDialogSync = false
        /// The contact tables of the servers, besides those that have contacts.
        public var tables = ["location"]
        /// Whether the servers tell contacts apart by their Call-IDs (`matching_mode` 1).
        public var matchesCallID = false
        /// The SIP address of the site to follow in a federation, as its servers have it in `sip_addr`.
        public var sipAddress: String?
        /// The address to listen on, if the servers reach this program through another one.
        public var bindAddress: String?
        /// The memory of the changes that may wait for one reader, in bytes.
        public var queueLimit = 32 << 20
        /// Gets the connections, refused packets and warnings of a member; without it, only problems go to the standard error.
        public var logger: Logger?
        #if TLS
            /// The certificates for `bins:` addresses, and for agents at `https://`.
            public var tls: TLSOptions?
        #endif

        public init(cluster: Int32 = 1, release: Release? = nil, timeout: Duration = .seconds(30)) {
            self.cluster = cluster
            self.release = release
            self.timeout = timeout
        }

        package var follower: Follower {
            var follower = Follower(release: release, matchesCallID: matchesCallID, seed: .random(in: 0 ... .max))
            follower.queueLimit = queueLimit
            return follower
        }
    }
}
