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

/// `make test` optimises the modules that only compute. That takes less time than the tests would spend in them otherwise.
func optimisation(of path: String) -> [SwiftSetting] {
    let computes = path.hasPrefix("Core/") || ["BINCapture", "BINFormats", "BINAnalysis"].contains(name(path))
    guard computes, Context.environment["BIN_OPTIMISE_CORE"] == "1" else { return [] }
    return [
        .unsafeFlags(
            [
                "-O", "-whole-module-optimization", "-num-threads", "2", "-disable-batch-mode", "-assert-config",
                "Debug",
            ], .when(configuration: .debug))
    ]
}

/// Returns the module in a folder of `Sources`, such as `Core/BINWire`. ARCHITECTURE.md explains the floors.
func module(
    _ path: String, _ dependencies: [Target.Dependency] = [], embeds files: [String] = [],
    settings: [SwiftSetting] = commonSettings, linker: [LinkerSetting]? = nil
) -> Target {
    .target(
        name: name(path), dependencies: dependencies, path: "Sources/\(path)",
        resources: files.isEmpty ? nil : files.map(Resource.embedInCode),
        swiftSettings: settings + optimisation(of: path),
        linkerSettings: linker)
}

func executable(_ path: String, as chosenName: String? = nil, _ dependencies: [Target.Dependency]) -> Target {
    .executableTarget(
        name: chosenName ?? name(path), dependencies: dependencies, path: path, swiftSettings: commonSettings)
}

func tests(_ path: String, _ dependencies: [Target.Dependency], data: [String] = []) -> Target {
    .testTarget(
        name: name(path), dependencies: dependencies + ["TestSupport"], path: "Tests/\(path)", exclude: data,
        swiftSettings: commonSettings)
}

func name(_ path: String) -> String { String(path.split(separator: "/").last ?? "") }

/// Adds the indirect dependencies of each target to its direct ones.
///
/// SwiftPM compiles a module again only if a direct dependency has changed. A module that imports an indirect one would
/// keep the former layout of its types, and the program would crash.
func withIndirectDependencies(_ targets: [Target]) -> [Target] {
    let direct = Dictionary(uniqueKeysWithValues: targets.map { ($0.name, $0.dependencies) })
    for target in targets {
        var (pending, seen) = (target.dependencies[...], Set<String>())
        target.dependencies = []
        while let dependency = pending.popFirst() {
            guard seen.insert(dependency.name).inserted else { continue }
            target.dependencies.append(dependency)
            // A dependency with a condition is not followed, because its own dependencies would lose the condition.
            if case .byNameItem(let name, nil) = dependency { pending += direct[name] ?? [] }
        }
    }
    return targets
}

extension Target.Dependency {
    var name: String {
        switch self {
        case .targetItem(let name, _), .productItem(let name, _, _, _), .byNameItem(let name, _): name
        @unknown default: "\(self)"
        }
    }

    static var arguments: Self { .product(name: "ArgumentParser", package: "swift-argument-parser") }
    static var logging: Self { .product(name: "Logging", package: "swift-log") }
    static var metrics: Self { .product(name: "Metrics", package: "swift-metrics") }
    static var lifecycle: Self { .product(name: "ServiceLifecycle", package: "swift-service-lifecycle") }
    static var signals: Self { .product(name: "UnixSignals", package: "swift-service-lifecycle") }
    static var subprocess: Self { .product(name: "Subprocess", package: "swift-subprocess") }
    static var system: Self { .product(name: "SystemPackage", package: "swift-system") }
    static var sqlite: Self { .target(name: "SQLiteFile", condition: .when(traits: ["SQLite"])) }
    static func nio(_ name: String) -> Self { .product(name: name, package: "swift-nio") }
}

// A module may import its direct and indirect dependencies. The lists below name only the direct ones.

let core = [
    module("Core/BINWire", ["CZlib"], settings: wireSettings),
    module("Core/BINMessages", ["BINWire"], settings: wireSettings),
    module("Core/BINCluster", ["BINMessages"], settings: wireSettings),
    module("Core/BINReplica", ["BINMessages"], settings: wireSettings),
    module("Core/BINRelay", ["BINReplica"], settings: wireSettings),
    module("Core/ServerFacts", ["BINMessages"], embeds: ["parameters.txt"]),
    module("Core/BINHealing", ["BINReplica"]),
    module(
        "Core/BINGossip", ["BINMessages", .target(name: "CSodium", condition: .when(traits: ["Sodium"]))],
        settings: wireSettings, linker: [.linkedLibrary("m", .when(platforms: [.linux]))]),
    module("Core/BINFailover", ["BINMessages"], settings: wireSettings),
]

let access = [
    module("Access/BINCapture", ["BINWire", "Scheduling"], settings: wireSettings),
    module("Access/BINFormats", ["BINReplica", "BINCapture"]),
    module(
        "Access/BINTransport",
        [
            "BINWire", "Scheduling", "CEpoll", .nio("NIOCore"), .nio("NIOPosix"), .nio("NIOConcurrencyHelpers"),
            .product(name: "NIOTLS", package: "swift-nio", condition: .when(traits: ["TLS"])),
            .product(name: "NIOSSL", package: "swift-nio-ssl", condition: .when(traits: ["TLS"])),
            .logging, .metrics, .lifecycle,
        ]),
    module("Access/BINHTTPClient", ["BINFormats", "BINTransport", .nio("NIOHTTP1")]),
    module("Access/ManagementProtocol", ["BINReplica", "BINFormats", "ServerFacts"]),
    module("Access/AgentProtocol", ["ManagementProtocol", "BINHealing"]),
    module("Access/AgentOperations", ["ManagementProtocol"]),
    module("Access/BINManagement", ["ManagementProtocol", "BINHTTPClient"]),
    module(
        "Access/BINStore",
        [
            "BINReplica", "BINFormats", "BINTransport", .sqlite,
            .target(name: "CHiredis", condition: .when(traits: ["Redis"])),
        ], embeds: ["Redis/put.lua", "Redis/delete.lua"]),
    module(
        "Access/BINProvisioning",
        ["BINCluster", "BINGossip", "ManagementProtocol", "BINHealing", "CYAML", .sqlite]),
]

let library = [
    module("Library/BINMember", ["BINCluster", "BINReplica", "BINTransport"]),
    module("Library/BINSources", ["BINMember", "BINManagement"]),
    module("Library/OpenSIPSBIN", ["BINSources"]),
    module("Library/BINToolkit", ["OpenSIPSBIN"]),
    module("Library/BINNode", ["BINSources", "BINGossip", "BINRelay", "BINFailover"]),
    module("Library/BINEtcd", ["BINNode"]),
    module(
        "Library/BINAnalysis", ["BINCluster", "BINGossip", "BINReplica", "BINCapture", "ManagementProtocol"],
        embeds: ["Doctor/Bugs/known-bugs.txt"]),
    module("Library/BINQuestions", ["BINSources", "BINAnalysis", "AgentProtocol"]),
    .target(
        name: "Bindings", dependencies: ["OpenSIPSBIN"], path: "Bindings/Sources",
        swiftSettings: commonSettings),
]

let services = [
    module("Services/BINMirror", ["OpenSIPSBIN", "BINStore"]),
    module("Services/BINWeb", ["BINQuestions", "BINNode", "BINEtcd", "BINStore"], embeds: ["GossipPage.html"]),
    module(
        "Services/BINServices",
        ["BINWeb", "BINMirror", "BINProvisioning", .signals, .subprocess, .system],
        embeds: ["console.html", "console.css", "console.js", "openapi.json"].map { "Console/\($0)" }),
    module("Services/BINAgent", ["BINServices", "AgentOperations"], embeds: ["API/agent-schemas.json"]),
]

let tools = [
    executable("Sources/Tools/opensips-bin", ["BINAgent", "BINConformance", "CMalloc", .arguments]),
    executable(
        "Sources/Tools/bin-dev", ["BINSimulation", "BINConformance", "BINWeb", "BINProvisioning", .arguments, .signals]),
    // Optimising would only slow the build, because the cases mostly wait for the network.
    // No library product imports this module, so the flag does not affect other packages.
    module(
        "Tools/BINConformance", ["BINFormats", "BINTransport", .subprocess, .system],
        settings: commonSettings + [.unsafeFlags(["-Onone"])]),
    module("Tools/BINSimulation", ["BINGossip", "AgentProtocol"]),
    executable("Examples/Demo", as: "demo", ["BINFormats", "BINAnalysis"]),
]

let support =
    [
        module("Support/LibC"),
        module("Support/Scheduling", ["LibC"]),
        module("Support/SQLiteFile", ["LibC", .target(name: "CSQLite", condition: .when(traits: ["SQLite"]))]),
        .systemLibrary(
            name: "CZlib", path: "Sources/Support/CZlib", pkgConfig: "zlib", providers: [.apt(["zlib1g-dev"])]),
        .systemLibrary(name: "CEpoll", path: "Sources/Support/CEpoll"),
    ]
    + ["CHiredis", "CMalloc", "CSodium", "CSQLite", "CYAML"].map {
        .systemLibrary(name: $0, path: "Sources/Support/\($0)")
    }

let checks = [
    tests("Core/BINWireTests", ["BINWire"]),
    tests("Core/BINMessagesTests", ["BINMessages"]),
    tests("Core/BINClusterTests", ["BINCluster", "BINGossip", "BINCapture"]),
    tests("Core/BINReplicaTests", ["BINReplica"]),
    tests("Core/BINRelayTests", ["BINRelay", "FuzzProperties"]),
    tests("Core/BINGossipTests", ["BINCluster", "BINSimulation"]),
    tests("Core/BINHealingTests", ["BINHealing", "BINSimulation"], data: ["guard-verdicts.txt"]),
    tests("Core/ServerFactsTests", ["ServerFacts"]),
    tests("Core/BINFailoverTests", ["BINFailover"]),
    tests("Core/CorpusTests", ["FuzzProperties"]),
    tests("Core/FuzzReplayTests", ["FuzzProperties"]),
    tests("Access/BINCaptureTests", ["BINCapture"]),
    tests("Access/BINFormatsTests", ["BINFormats", "BINStore"]),
    tests("Access/BINManagementTests", ["BINManagement", "BINWeb", "StandIns"]),
    tests("Access/BINTransportTests", ["BINTransport", "BINWeb", "ConsumerVictim", .nio("NIOEmbedded")]),
    tests("Access/ManagementProtocolTests", ["ManagementProtocol"]),
    tests("Access/AgentProtocolTests", ["AgentProtocol"]),
    tests("Access/AgentOperationsTests", ["AgentOperations"]),
    tests("Access/BINStoreTests", ["BINStore", "StoreVictim", "BINAnalysis", "BINMirror", "StandIns"]),
    tests("Access/BINProvisioningTests", ["BINProvisioning"]),
    tests("Library/BINSourcesTests", ["OpenSIPSBIN", "SimulatedHosts"], data: ["Scenarios"]),
    tests("Library/OpenSIPSBINTests", ["OpenSIPSBIN"]),
    tests("Library/BINNodeTests", ["BINNode", "StandIns"]),
    tests("Library/BINEtcdTests", ["BINEtcd"]),
    tests("Library/BINAnalysisTests", ["BINAnalysis"]),
    tests("Library/BINQuestionsTests", ["BINQuestions", "BINWeb", "StandIns"]),
    tests("Services/BINServicesTests", ["BINServices", "StandIns"]),
    tests("Services/BINAgentTests", ["BINAgent"], data: ["rights.txt"]),
    tests("Services/WholeAgentTests", ["SimulatedAgents"], data: ["Scripts"]),
    tests("Services/BINWebTests", ["BINServices"]),
    tests("Services/BINMirrorTests", ["BINMirror", "StandIns"]),
    tests("Services/TutorialTests", ["BINWeb", "BINMirror", "BINToolkit"]),
    tests("Tools/CommandLineTests", ["opensips-bin", "bin-dev", "StandIns"]),
    tests("Tools/BINConformanceTests", ["BINConformance", "BINNode"]),
    .target(
        name: "TestSupport", dependencies: ["BINMessages", "Scheduling"], path: "Tests/Support/TestSupport",
        swiftSettings: commonSettings),
    .target(
        name: "SimulatedHosts", dependencies: ["BINManagement"], path: "Tests/Support/SimulatedHosts",
        swiftSettings: commonSettings),
    .target(
        name: "SimulatedAgents", dependencies: ["BINAgent", "BINSimulation", "SimulatedHosts"],
        path: "Tests/Support/SimulatedAgents", swiftSettings: commonSettings),
    .target(
        name: "StandIns", dependencies: ["BINNode", "OpenSIPSBIN"], path: "Tests/Support/StandIns",
        swiftSettings: commonSettings),
    executable("Examples/DemoCluster", as: "demo-cluster", ["SimulatedAgents", .signals]),
    .target(
        name: "FuzzProperties",
        dependencies: [
            "AgentOperations", "AgentProtocol", "Bindings", "BINAnalysis", "BINFailover", "BINProvisioning", "BINRelay",
            "BINStore",
            "TestSupport", .nio("NIOEmbedded"),
        ],
        path: "Tests/Support/FuzzProperties", swiftSettings: commonSettings + [.enableExperimentalFeature("Lifetimes")]),
    executable("Tests/Support/ConsumerVictim", ["BINTransport"]),
    executable("Tests/Support/StoreVictim", ["BINStore", "TestSupport"]),
    // It needs declarations that the package in Benchmarks/ cannot reach.
    executable("Benchmarks/AgentWork", as: "agent-work", ["BINHealing"]),
    executable("Tests/Support/FaultRuns", as: "fault-runs", ["BINHealing", "BINSimulation", "LibC"]),
]

let package = Package(
    name: "opensips-bin",
    products: [
        .library(name: "BINToolkit", targets: ["BINToolkit"]),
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
        .library(name: "BINMirror", targets: ["BINMirror"]),
        .executable(name: "opensips-bin", targets: ["opensips-bin"]),
        // Bindings/build turns this archive into the library for C and Python. It has no interface for Swift.
        .library(name: "_Bindings", type: .static, targets: ["Bindings"]),
        // For the package in Fuzz/ alone; nothing in it is stable.
        .library(name: "_FuzzProperties", targets: ["FuzzProperties"]),
        // The same for the package in Benchmarks/.
        .executable(name: "_agent-work", targets: ["agent-work"]),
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
        .package(url: "https://github.com/swiftlang/swift-subprocess", from: "1.0.2", traits: []),
        .package(url: "https://github.com/apple/swift-system", from: "1.5.0"),
    ],
    targets: withIndirectDependencies(core + access + library + services + tools + support + checks)
)
