// swift-tools-version: 6.2
import PackageDescription

/// Swift 6 mode, with explicit imports and existentials.
let commonSettings: [SwiftSetting] = [
    .swiftLanguageMode(.v6),
    .enableUpcomingFeature("ExistentialAny"),
    .enableUpcomingFeature("InternalImportsByDefault"),
    .enableUpcomingFeature("MemberImportVisibility"),
]

/// The modules with non-escapable cursors over borrowed bytes need lifetime annotations.
let wireSettings: [SwiftSetting] = commonSettings + [.enableExperimentalFeature("Lifetimes"), .strictMemorySafety()]

let package = Package(
    name: "opensips-bin",
    products: [
        .library(name: "OpenSIPSBIN", targets: ["OpenSIPSBIN"]),
        .library(name: "BINWire", targets: ["BINWire"]),
        .library(name: "BINMessages", targets: ["BINMessages"]),
        .library(name: "BINCluster", targets: ["BINCluster"]),
        .library(name: "BINGossip", targets: ["BINGossip"]),
        .library(name: "BINReplica", targets: ["BINReplica"]),
        .library(name: "BINRelay", targets: ["BINRelay"]),
        .library(name: "BINFailover", targets: ["BINFailover"]),
        .library(name: "BINCapture", targets: ["BINCapture"]),
        .library(name: "BINAnalysis", targets: ["BINAnalysis"]),
        .library(name: "BINTransport", targets: ["BINTransport"]),
        .library(name: "BINManagement", targets: ["BINManagement"]),
        .library(name: "BINNode", targets: ["BINNode"]),
        .library(name: "BINWeb", targets: ["BINWeb"]),
        .library(name: "BINStore", targets: ["BINStore"]),
        // The former name of BINWeb.
        .library(name: "BINHTTP", targets: ["BINHTTP"]),
        .executable(name: "opensips-bin", targets: ["opensips-bin"]),
        // Bindings/build turns this archive into the library for C and Python. It has no interface for Swift.
        .library(name: "_Bindings", type: .static, targets: ["Bindings"]),
        // For the package in Fuzz/ alone; nothing in it is stable.
        .library(name: "_FuzzProperties", targets: ["FuzzProperties"]),
    ],
    traits: [
        .trait(name: "TLS", description: "bins: connections; compiles swift-nio-ssl."),
        .trait(name: "SQLite", description: "Databases in SQLite; needs libsqlite3-dev."),
        .trait(name: "Sodium", description: "Encryption of the gossip with shared keys; needs libsodium-dev."),
        .trait(name: "Redis", description: "Replicas in Redis; needs libhiredis-dev."),
    ],
    dependencies: [
        .package(url: "https://github.com/apple/swift-argument-parser", from: "1.8.2"),
        .package(url: "https://github.com/apple/swift-nio", from: "2.101.0"),
        .package(url: "https://github.com/apple/swift-nio-ssl", from: "2.37.0"),
        .package(url: "https://github.com/apple/swift-log", from: "1.16.0"),
        .package(url: "https://github.com/apple/swift-metrics", from: "2.5.0"),
        .package(url: "https://github.com/swift-server/swift-service-lifecycle", from: "2.6.0"),
        .package(url: "https://github.com/apple/swift-http-types", from: "1.8.0"),
        .package(url: "https://github.com/hummingbird-project/hummingbird", from: "2.28.1", traits: []),
        .package(url: "https://github.com/swiftlang/swift-subprocess", from: "1.0.2", traits: []),
        .package(url: "https://github.com/apple/swift-system", from: "1.5.0"),
    ],
    targets: [
        .systemLibrary(name: "CZlib", pkgConfig: "zlib", providers: [.apt(["zlib1g-dev"])]),
        .systemLibrary(name: "CHiredis"),
        .systemLibrary(name: "CSHA256"),
        .systemLibrary(name: "CSodium"),
        .systemLibrary(name: "CSQLite"),
        .systemLibrary(name: "CYAML"),
        .target(name: "LibC", swiftSettings: commonSettings),
        .target(name: "BINWire", dependencies: ["CZlib"], swiftSettings: wireSettings),
        .target(name: "BINMessages", dependencies: ["BINWire"], swiftSettings: wireSettings),
        .target(
            name: "BINCluster", dependencies: ["BINWire", "BINMessages", "BINGossip"], swiftSettings: wireSettings),
        .target(
            name: "BINGossip",
            dependencies: ["BINWire", "BINMessages", .target(name: "CSodium", condition: .when(traits: ["Sodium"]))],
            swiftSettings: wireSettings, linkerSettings: [.linkedLibrary("m", .when(platforms: [.linux]))]),
        .target(name: "BINReplica", dependencies: ["BINWire", "BINMessages"], swiftSettings: wireSettings),
        .target(
            name: "BINRelay", dependencies: ["BINWire", "BINMessages", "BINReplica"], swiftSettings: wireSettings),
        .target(name: "BINFailover", dependencies: ["BINWire", "BINMessages"], swiftSettings: wireSettings),
        .target(
            name: "BINSimulation", dependencies: ["BINWire", "BINMessages", "BINGossip"], swiftSettings: commonSettings),
        .target(name: "BINCapture", dependencies: ["BINWire", "CZlib", "LibC"], swiftSettings: wireSettings),
        .target(
            name: "BINAnalysis", dependencies: ["BINWire", "BINMessages", "BINCluster", "BINReplica", "BINCapture"],
            swiftSettings: commonSettings),
        .target(
            name: "BINText", dependencies: ["BINWire", "BINMessages", "BINCapture", "LibC"],
            swiftSettings: commonSettings),
        .target(
            name: "BINTransport",
            dependencies: [
                "BINWire", "LibC",
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOPosix", package: "swift-nio"),
                .product(name: "NIOTLS", package: "swift-nio", condition: .when(traits: ["TLS"])),
                .product(name: "NIOConcurrencyHelpers", package: "swift-nio"),
                .product(name: "NIOSSL", package: "swift-nio-ssl", condition: .when(traits: ["TLS"])),
                .target(name: "CSHA256", condition: .when(traits: ["TLS"])),
                .product(name: "Logging", package: "swift-log"),
                .product(name: "Metrics", package: "swift-metrics"),
                .product(name: "ServiceLifecycle", package: "swift-service-lifecycle"),
            ],
            swiftSettings: commonSettings
        ),
        .target(
            name: "BINHTTPClient",
            dependencies: [
                "BINWire", "BINText", "BINTransport",
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOPosix", package: "swift-nio"),
                .product(name: "NIOHTTP1", package: "swift-nio"),
            ],
            swiftSettings: commonSettings),
        .target(
            name: "ManagementProtocol", dependencies: ["BINWire", "BINMessages", "BINReplica", "BINText"],
            swiftSettings: commonSettings),
        .target(
            name: "BINManagement",
            dependencies: [
                "ManagementProtocol", "BINWire", "BINMessages", "BINReplica", "BINCapture", "BINText", "BINTransport",
                "BINHTTPClient", "LibC",
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOHTTP1", package: "swift-nio"),
            ],
            swiftSettings: commonSettings),
        .target(
            name: "BINLive",
            dependencies: [
                "BINWire", "BINMessages", "BINCluster", "BINReplica", "BINCapture", "BINAnalysis", "BINTransport",
                "BINNode", "BINManagement", "ManagementProtocol", "LibC",
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOPosix", package: "swift-nio"),
            ],
            swiftSettings: commonSettings),
        .target(
            name: "BINNode",
            dependencies: [
                "BINWire", "BINMessages", "BINCluster", "BINGossip", "BINReplica", "BINRelay", "BINFailover",
                "BINTransport", "BINManagement", "ManagementProtocol", "LibC",
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOPosix", package: "swift-nio"),
                .product(name: "Logging", package: "swift-log"),
                .product(name: "Metrics", package: "swift-metrics"),
                .product(name: "ServiceLifecycle", package: "swift-service-lifecycle"),
            ],
            swiftSettings: commonSettings
        ),
        .target(
            name: "OpenSIPSBIN",
            dependencies: [
                "BINWire", "BINMessages", "BINCluster", "BINReplica", "BINCapture", "BINTransport", "BINManagement",
                "BINNode",
                .product(name: "Logging", package: "swift-log"),
            ],
            swiftSettings: commonSettings),
        .target(
            name: "BINEvents",
            dependencies: [
                "BINWire", "BINMessages", "BINCluster", "BINGossip", "BINReplica", "BINRelay", "BINFailover", "BINNode",
                "BINText",
                .product(name: "Metrics", package: "swift-metrics"),
                .product(name: "ServiceLifecycle", package: "swift-service-lifecycle"),
            ],
            swiftSettings: commonSettings),
        .target(
            name: "BINEtcd",
            dependencies: [
                "BINWire", "BINCluster", "BINGossip", "BINNode", "BINText", "BINHTTPClient",
                .product(name: "NIOHTTP1", package: "swift-nio"),
                .product(name: "Logging", package: "swift-log"),
                .product(name: "ServiceLifecycle", package: "swift-service-lifecycle"),
            ],
            swiftSettings: commonSettings),
        .target(
            name: "BINMirror",
            dependencies: [
                "BINWire", "BINMessages", "BINCluster", "BINReplica", "BINNode", "BINStore", "BINText", "BINEvents",
                .product(name: "Metrics", package: "swift-metrics"),
                .product(name: "ServiceLifecycle", package: "swift-service-lifecycle"),
            ],
            swiftSettings: commonSettings),
        .target(
            name: "BINTagCommands",
            dependencies: [
                "BINMessages", "BINFailover", "BINNode", "BINProvisioning", "BINText", "BINEvents", "LibC",
                .product(name: "ServiceLifecycle", package: "swift-service-lifecycle"),
                .product(name: "Subprocess", package: "swift-subprocess"),
                .product(name: "SystemPackage", package: "swift-system"),
            ],
            swiftSettings: commonSettings),
        .target(
            name: "BINHTTP",
            dependencies: [
                "BINWire", "BINNode", "BINWeb",
                .product(name: "NIOCore", package: "swift-nio"),
            ],
            swiftSettings: commonSettings),
        .target(
            name: "BINConformance",
            dependencies: [
                "BINWire", "BINMessages", "BINText", "BINTransport", "LibC",
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOPosix", package: "swift-nio"),
                .product(name: "Logging", package: "swift-log"),
                .product(name: "Subprocess", package: "swift-subprocess"),
                .product(name: "SystemPackage", package: "swift-system", condition: .when(platforms: [.linux])),
            ],
            // Optimising would only slow the build, because the cases mostly wait for the network.
            // No library product imports this module, so the flag does not affect other packages.
            swiftSettings: commonSettings + [.unsafeFlags(["-Onone"])]
        ),
        .target(
            name: "SQLiteFile", dependencies: [.target(name: "CSQLite", condition: .when(traits: ["SQLite"]))],
            swiftSettings: commonSettings),
        .target(
            name: "BINProvisioning",
            dependencies: [
                "BINWire", "BINMessages", "BINCluster", "BINGossip", "ManagementProtocol", "CYAML", "LibC",
                .target(name: "SQLiteFile", condition: .when(traits: ["SQLite"])),
            ],
            swiftSettings: commonSettings),
        .target(
            name: "BINWeb",
            dependencies: [
                "BINWire", "BINMessages", "BINCluster", "BINGossip", "BINReplica", "BINRelay", "BINFailover", "BINNode",
                "BINText", "BINCapture", "BINAnalysis", "BINStore", "BINTransport", "BINHTTPClient", "BINManagement",
                "BINLive", "BINEvents", "BINEtcd", "LibC",
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOPosix", package: "swift-nio"),
                .product(name: "NIOHTTP1", package: "swift-nio"),
                .product(name: "HTTPTypes", package: "swift-http-types"),
                .product(name: "HummingbirdCore", package: "hummingbird"),
                .product(name: "Logging", package: "swift-log"),
                .product(name: "Metrics", package: "swift-metrics"),
                .product(name: "ServiceLifecycle", package: "swift-service-lifecycle"),
            ],
            resources: [
                .embedInCode("GossipPage.html"), .embedInCode("Console/console.html"),
                .embedInCode("Console/console.css"), .embedInCode("Console/console.js"),
                .embedInCode("Console/openapi.json"),
            ],
            swiftSettings: commonSettings
        ),
        .target(
            name: "BINStore",
            dependencies: [
                "BINWire", "BINMessages", "BINReplica", "BINText", "BINTransport", "LibC",
                .product(name: "Metrics", package: "swift-metrics"),
                .target(name: "CHiredis", condition: .when(traits: ["Redis"])),
                .target(name: "SQLiteFile", condition: .when(traits: ["SQLite"])),
            ],
            resources: [.embedInCode("Redis/put.lua"), .embedInCode("Redis/delete.lua")],
            swiftSettings: commonSettings
        ),
        .target(
            name: "Bindings",
            dependencies: [
                "OpenSIPSBIN", "BINWire", "BINMessages", "BINReplica", "BINCapture", "BINText", "BINStore",
                "BINManagement", "BINTransport", "LibC",
            ],
            path: "Bindings/Sources", swiftSettings: commonSettings),
        .executableTarget(
            name: "fault-runs", dependencies: ["BINSimulation", "LibC"], path: "Tests/FaultRuns",
            swiftSettings: commonSettings),
        .executableTarget(
            name: "demo", dependencies: ["BINWire", "BINMessages", "BINCapture", "BINText", "BINAnalysis", "LibC"],
            path: "Examples/Demo",
            swiftSettings: commonSettings),
        .executableTarget(
            name: "opensips-bin",
            dependencies: [
                "BINWire", "BINMessages", "BINCapture", "BINText", "BINTransport", "BINCluster", "BINGossip",
                "BINReplica", "BINRelay", "BINFailover", "BINAnalysis", "BINNode", "BINProvisioning", "BINStore",
                "BINWeb", "BINConformance", "BINManagement", "ManagementProtocol", "BINLive", "BINEvents", "BINMirror",
                "BINTagCommands", "OpenSIPSBIN", "LibC",
                .product(name: "Subprocess", package: "swift-subprocess"),
                .product(name: "SystemPackage", package: "swift-system", condition: .when(platforms: [.linux])),
                .product(name: "ArgumentParser", package: "swift-argument-parser"),
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOPosix", package: "swift-nio"),
                .product(name: "Logging", package: "swift-log"),
                .product(name: "Metrics", package: "swift-metrics"),
                .product(name: "ServiceLifecycle", package: "swift-service-lifecycle"),
                .product(name: "UnixSignals", package: "swift-service-lifecycle"),
            ],
            swiftSettings: commonSettings
        ),
        .executableTarget(
            name: "bin-dev",
            dependencies: [
                "BINWire", "BINMessages", "BINCluster", "BINCapture", "BINText", "BINSimulation", "BINConformance",
                "BINWeb", "BINAnalysis", "BINGossip",
                .product(name: "ArgumentParser", package: "swift-argument-parser"),
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOPosix", package: "swift-nio"),
                .product(name: "NIOHTTP1", package: "swift-nio"),
                .product(name: "UnixSignals", package: "swift-service-lifecycle"),
            ],
            swiftSettings: commonSettings
        ),
        .target(
            name: "TestSupport", dependencies: ["BINWire", "BINMessages"], path: "Tests/TestSupport",
            swiftSettings: commonSettings),
        .target(
            name: "FuzzProperties",
            dependencies: [
                "BINWire", "BINMessages", "BINCluster", "BINGossip", "BINFailover", "BINReplica", "BINProvisioning",
                "BINCapture", "BINText", "BINRelay", "ManagementProtocol", "TestSupport",
            ],
            path: "Tests/FuzzProperties", swiftSettings: commonSettings + [.enableExperimentalFeature("Lifetimes")]),
        .testTarget(
            name: "FuzzReplayTests", dependencies: ["FuzzProperties", "TestSupport"], swiftSettings: commonSettings),
        .testTarget(
            name: "BINMessagesTests", dependencies: ["BINWire", "BINMessages", "TestSupport"],
            swiftSettings: commonSettings
        ),
        .testTarget(
            name: "BINReplicaTests", dependencies: ["BINWire", "BINMessages", "BINReplica", "TestSupport"],
            swiftSettings: commonSettings),
        .testTarget(
            name: "BINRelayTests",
            dependencies: ["FuzzProperties", "BINRelay", "BINWire", "BINMessages", "BINReplica", "TestSupport"],
            swiftSettings: commonSettings),
        .testTarget(
            name: "BINFailoverTests", dependencies: ["BINFailover", "BINMessages", "TestSupport"],
            swiftSettings: commonSettings),
        .testTarget(
            name: "BINAnalysisTests",
            dependencies: ["BINAnalysis", "BINWire", "BINMessages", "BINReplica", "BINCapture", "TestSupport"],
            swiftSettings: commonSettings),
        .testTarget(
            name: "BINClusterTests",
            dependencies: ["BINWire", "BINMessages", "BINCluster", "BINGossip", "BINCapture", "TestSupport"],
            swiftSettings: commonSettings),
        .testTarget(
            name: "BINGossipTests",
            dependencies: ["BINWire", "BINMessages", "BINCluster", "BINGossip", "BINSimulation", "TestSupport"],
            swiftSettings: commonSettings),
        .testTarget(
            name: "CorpusTests",
            dependencies: ["BINWire", "BINMessages", "BINReplica", "BINCapture", "FuzzProperties", "TestSupport"],
            swiftSettings: commonSettings),
        .testTarget(
            name: "CommandLineTests",
            dependencies: [
                "opensips-bin", "bin-dev", "BINConformance", "BINWire", "BINMessages", "BINCapture", "BINText",
                "BINManagement", "BINWeb", "TestSupport",
            ],
            swiftSettings: commonSettings),
        .testTarget(
            name: "BINConformanceTests",
            dependencies: [
                "BINConformance", "BINNode", "BINCluster", "BINGossip", "BINReplica", "BINMessages", "BINTransport",
                "BINWire", "TestSupport",
                .product(name: "Logging", package: "swift-log"),
            ],
            swiftSettings: commonSettings),
        .testTarget(
            name: "BINNodeTests",
            dependencies: [
                "BINNode", "BINCluster", "BINGossip", "BINReplica", "BINMessages", "BINTransport", "BINWire",
                "TestSupport",
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "Logging", package: "swift-log"),
                .product(name: "ServiceLifecycle", package: "swift-service-lifecycle"),
            ],
            swiftSettings: commonSettings),
        .testTarget(
            name: "BINWebTests",
            dependencies: [
                "opensips-bin", "BINWeb", "BINWire", "BINMessages", "BINTransport", "BINProvisioning", "BINNode",
                "BINCluster", "BINGossip", "BINFailover", "BINText", "BINAnalysis", "BINCapture", "BINReplica",
                "BINStore", "TestSupport",
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOPosix", package: "swift-nio"),
                .product(name: "NIOHTTP1", package: "swift-nio"),
                .product(name: "CoreMetrics", package: "swift-metrics"),
                .product(name: "ServiceLifecycle", package: "swift-service-lifecycle"),
                .product(name: "Logging", package: "swift-log"),
            ],
            swiftSettings: commonSettings),
        .testTarget(
            name: "BINProvisioningTests",
            dependencies: [
                "BINProvisioning", "BINCluster", "BINGossip", "BINMessages", "BINWire",
                .target(name: "SQLiteFile", condition: .when(traits: ["SQLite"])),
            ],
            swiftSettings: commonSettings),
        .testTarget(
            name: "ManagementProtocolTests", dependencies: ["ManagementProtocol", "BINMessages", "BINText", "BINWire"],
            swiftSettings: commonSettings),
        .testTarget(
            name: "BINEtcdTests",
            dependencies: ["BINEtcd", "BINHTTPClient", "BINNode", "TestSupport"],
            swiftSettings: commonSettings),
        .testTarget(
            name: "BINLiveTests",
            dependencies: ["BINLive", "BINWeb", "TestSupport"],
            swiftSettings: commonSettings),
        .testTarget(
            name: "BINTagCommandsTests",
            dependencies: ["BINTagCommands", "opensips-bin", "TestSupport"],
            swiftSettings: commonSettings),
        .testTarget(
            name: "DeprecatedTests",
            dependencies: ["BINHTTP", "BINCluster", "BINCapture", "BINReplica"],
            swiftSettings: commonSettings),
        .testTarget(
            name: "OpenSIPSBINTests", dependencies: ["OpenSIPSBIN", "TestSupport"], swiftSettings: commonSettings),
        .testTarget(
            name: "CopyTests",
            dependencies: [
                "OpenSIPSBIN", "BINMirror", "BINNode", "BINCluster", "BINRelay", "BINReplica", "BINStore",
                "BINMessages",
                "BINWire", .product(name: "Logging", package: "swift-log"),
            ], swiftSettings: commonSettings),
        .testTarget(name: "BINWireTests", dependencies: ["BINWire", "TestSupport"], swiftSettings: commonSettings),
        .testTarget(
            name: "BINCaptureTests", dependencies: ["BINCapture", "BINWire", "TestSupport"],
            swiftSettings: commonSettings),
        .testTarget(
            name: "BINTransportTests",
            dependencies: [
                "BINTransport", "BINWeb", "BINWire", "BINMessages", "LibC", "TestSupport",
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOEmbedded", package: "swift-nio"),
                .product(name: "NIOHTTP1", package: "swift-nio"),
                .product(name: "NIOPosix", package: "swift-nio"),
                .product(name: "ServiceLifecycle", package: "swift-service-lifecycle"),
                .product(name: "Logging", package: "swift-log"),
            ],
            swiftSettings: commonSettings),
        .executableTarget(
            name: "StoreVictim", dependencies: ["BINStore", "BINReplica", "BINMessages", "LibC", "TestSupport"],
            path: "Tests/StoreVictim", swiftSettings: commonSettings),
        .testTarget(
            name: "BINStoreTests",
            dependencies: [
                "BINStore", "BINReplica", "BINMessages", "BINWire", "LibC", "StoreVictim", "TestSupport",
                .target(name: "SQLiteFile", condition: .when(traits: ["SQLite"])),
            ],
            swiftSettings: commonSettings),
        .testTarget(
            name: "TutorialTests",
            dependencies: [
                "BINWire", "BINMessages", "BINCluster", "BINGossip", "BINReplica", "BINRelay", "BINFailover",
                "BINCapture", "BINAnalysis", "BINTransport", "BINNode", "BINWeb", "BINStore", "BINManagement",
                "OpenSIPSBIN", "TestSupport",
                .product(name: "NIOCore", package: "swift-nio"),
                .product(name: "NIOHTTP1", package: "swift-nio"),
            ],
            swiftSettings: commonSettings),
    ]
)
