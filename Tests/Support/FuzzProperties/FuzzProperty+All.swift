@_exported public import ToolkitProperties

extension FuzzProperty {
    public static let all: [FuzzProperty] = Array([toolkit, others, encrypted, sqlite, redis].joined())

    private static let others: [FuzzProperty] = [
        .replica, .follower, .localChanges, .gossip, .failover, .relay, .requestTarget, .provisioning, .management,
        .agent, .changeLogs, .healing, .syncScheduler, .serverScript, .pastedText, .text, .json, .jsonInput, .keyTables,
        .duties, .sipSyntax, .frames, .streams, .schema, .customMessage, .filter, .httpRequest, .httpBody, .cInterface,
        .doctor,
        .operations, .merging,
    ]

    private static let encrypted: [FuzzProperty] = {
        #if Sodium
            [.sealed]
        #else
            []
        #endif
    }()

    private static let sqlite: [FuzzProperty] = {
        #if SQLite
            [.sqliteStore]
        #else
            []
        #endif
    }()

    private static let redis: [FuzzProperty] = {
        #if Redis
            [.redisStore]
        #else
            []
        #endif
    }()
}
