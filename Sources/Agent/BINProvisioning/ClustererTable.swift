import BINCluster
import BINMessages
import BINWire

#if SQLite
    import SQLiteFile
#endif

/// Reads the tables `clusterer` and `clusterer_bridge` of OpenSIPS from SQLite (Spec/clusterer.md, Provisioning).
enum ClustererTable {
    /// Reads the rows of one cluster in the same way as OpenSIPS. Supports versions 2 and 4 of the table.
    static func read(
        _ path: String, cluster: Int32, node: Int32, release: Release
    ) throws(ProvisioningError) -> Provisioning {
        #if SQLite
            do {
                return try SQLiteFile(path: path, .reading, patience: 2000).read { database in
                    try Reader(database: database, cluster: cluster, node: node, release: release).provisioning()
                }
            } catch let error as ProvisioningError {
                throw error
            } catch let error as SQLiteError {
                throw ProvisioningError("not a readable database: \(error.message)")
            } catch {
                throw ProvisioningError("\(error)")
            }
        #else
            throw ProvisioningError("this build has no SQLite: build it with --traits SQLite")
        #endif
    }
}

#if SQLite
    private struct Reader {
        let database: Database
        let cluster: Int32
        let node: Int32
        let release: Release

        func provisioning() throws -> Provisioning {
            try checkVersion()
            var provisioning = Provisioning()
            provisioning.cluster = cluster
            provisioning.node = node
            provisioning.release = release
            // Since 3.2, only nodes in the table belong to the cluster (CL-16).
            if release >= Release(3, 2, 0) { provisioning.isClosed = true }
            let sql = "SELECT * FROM clusterer WHERE cluster_id = ? ORDER BY node_id"
            try database.forEachRow(of: sql, cluster) { row in
                guard number(row, "node_id") == node else {
                    provisioning.nodes.append(try configuration(row))
                    return true
                }
                provisioning.url = try url(row)
                provisioning.sipAddress = row.text("sip_addr")
                provisioning.priority = number(row, "priority")
                provisioning.pingRetries = number(row, "no_ping_retries")
                provisioning.isEnabled = number(row, "state") != 0
                provisioning.isSeed = row.text("flags").hasPrefix("seed")
                return true
            }
            guard provisioning.url != nil else {
                throw ProvisioningError("the table clusterer has no row of node \(node) in cluster \(cluster)")
            }
            provisioning.bridgesOut = try bridges()
            return provisioning
        }

        private func checkVersion() throws {
            guard try database.hasTable("clusterer") else {
                throw ProvisioningError("the database has no table clusterer")
            }
            let columns = Set(try database.columns(of: "clusterer").map { $0.lowercased() })
            var version: Int64 = columns.contains("flags") ? 4 : columns.contains("node_id") ? 2 : 1
            if try database.hasTable("version") {
                let sql = "SELECT table_version FROM version WHERE table_name = 'clusterer'"
                try database.forEachRow(of: sql) { row in
                    version = row.integer("table_version") ?? version
                    return false
                }
            }
            guard version == 4 || version == 2 else {
                throw ProvisioningError("the table clusterer has version \(version); only 2 and 4 are supported")
            }
            let wanted = ["cluster_id", "node_id", "url", "state", "no_ping_retries", "priority", "sip_addr"]
            for column in wanted where !columns.contains(column) {
                throw ProvisioningError("the table clusterer has no column \(column)")
            }
        }

        private func configuration(_ row: Row) throws -> NodeConfiguration {
            guard let id = number(row, "node_id"), id > 0 else {
                throw ProvisioningError("the table clusterer has a row whose node_id is missing or below 1")
            }
            var configuration = NodeConfiguration(node: id, url: try url(row))
            configuration.sipAddress = row.text("sip_addr")
            configuration.priority = number(row, "priority") ?? configuration.priority
            configuration.pingRetries = number(row, "no_ping_retries") ?? configuration.pingRetries
            // Before release 3.2, OpenSIPS ignores the column `state` of other nodes (CL-72).
            configuration.isEnabled = release < Release(3, 2, 0) || number(row, "state") != 0
            return configuration
        }

        private func url(_ row: Row) throws -> BINEndpoint {
            let text = row.text("url")
            guard let url = BINEndpoint(nodeURL: text) else {
                throw ProvisioningError(
                    "the url '\(text)' of node \(number(row, "node_id") ?? 0) is not the address of a node")
            }
            return url
        }

        /// Reads the bridges from this cluster to others (CL-68).
        private func bridges() throws -> [OutwardBridge] {
            guard release >= Release(4, 0, 0), try database.hasTable("clusterer_bridge") else { return [] }
            var bridges: [OutwardBridge] = []
            let sql = "SELECT * FROM clusterer_bridge WHERE cluster_a = ? ORDER BY cluster_b"
            try database.forEachRow(of: sql, cluster) { row in
                guard let destination = number(row, "cluster_b") else { return true }
                let urls = row.text("dst_node_csv").split(separator: ",").compactMap {
                    BINEndpoint(nodeURL: $0.drop { $0 == " " }.prefix { $0 != " " })
                }
                bridges.append(OutwardBridge(to: destination, while: WireName(row.text("send_shtag")), urls: urls))
                return true
            }
            return bridges
        }

        private func number(_ row: Row, _ column: String) -> Int32? {
            row.integer(column).flatMap { Int32(exactly: $0) }
        }
    }
#endif
