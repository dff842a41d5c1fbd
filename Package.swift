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
let lifetimeSettings: [SwiftSetting] = commonSettings + [.enableExperimentalFeature("Lifetimes")]
let wireSettings: [SwiftSetting] = lifetimeSettings + [.strictMemorySafety()]

/// The modules in which the tests spend most of their time.
let computingModules: Set = [
    "BINWire", "BINMessages", "BINCapture", "BINCluster", "BINGossip", "BINReplica", "BINRelay", "ServerFacts",
    "BINFormats", "BINAnalysis", "BINHealing", "BINFailover", "BINTables",
]

/// `make test` optimises the computing modules. That takes less time than the tests would spend in them otherwise.
func optimisation(of path: String) -> [SwiftSetting] {
    guard computingModules.contains(name(path)), Context.environment["BIN_OPTIMISE_CORE"] == "1" else { return [] }
    return [
        .unsafeFlags(
            [
                "-O", "-whole-module-optimization", "-num-threads", "2", "-disable-batch-mode", "-assert-config",
                "Debug",
            ], .when(configuration: .debug))
    ]
}

/// Returns the module in a folder of `Sources`, such as `Toolkit/BINWire`. Guides/ARCHITECTURE.md explains the folders.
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

/// Returns a module in `Tests/Support`.
func helper(_ name: String, _ dependencies: [Target.Dependency], settings: [SwiftSetting] = commonSettings) -> Target {
    .target(name: name, dependencies: dependencies, path: "Tests/Support/\(name)", swiftSettings: settings)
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
    static var heap: Self { .product(name: "HeapModule", package: "swift-collections") }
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

let support =
    [
        module("Support/LibC"),
        module("Support/Phrases"),
        module("Support/Scheduling", ["LibC"]),
        module("Support/SQLiteFile", ["LibC", .target(name: "CSQLite", condition: .when(traits: ["SQLite"]))]),
        .systemLibrary(
            name: "CZlib", path: "Sources/Support/CZlib", pkgConfig: "zlib", providers: [.apt(["zlib1g-dev"])]),
    ]
    + ["CEpoll", "CHiredis", "CMalloc", "CSodium", "CSQLite", "CYAML"].map {
        .systemLibrary(name: $0, path: "Sources/Support/\($0)")
    }

let toolkit = [
    module("Toolkit/BINWire", ["CZlib"], settings: wireSettings),
    module("Toolkit/BINMessages", ["BINWire", "Phrases"], settings: wireSettings),
    module(
        "Toolkit/BINTransport",
        [
            "BINWire", "Phrases", "Scheduling", "CEpoll", .nio("NIOCore"), .nio("NIOPosix"),
            .nio("NIOConcurrencyHelpers"),
            .product(name: "NIOTLS", package: "swift-nio", condition: .when(traits: ["TLS"])),
            .product(name: "NIOSSL", package: "swift-nio-ssl", condition: .when(traits: ["TLS"])),
            .logging, .metrics, .lifecycle,
        ]),
    module("Toolkit/BINCapture", ["BINWire", "Phrases", "Scheduling"], settings: wireSettings),
    module("Toolkit/BINTables", ["BINMessages"], settings: wireSettings),
    module("Toolkit/BINToolkit", ["BINTables", "BINTransport"]),
]

let cluster = [
    module("Cluster/BINCluster", ["BINMessages"], settings: wireSettings),
    module(
        "Cluster/BINGossip", ["BINMessages", .target(name: "CSodium", condition: .when(traits: ["Sodium"]))],
        settings: wireSettings, linker: [.linkedLibrary("m", .when(platforms: [.linux]))]),
    module("Cluster/BINReplica", ["BINMessages", .heap], settings: wireSettings),
    module("Cluster/BINRelay", ["BINReplica"], settings: wireSettings),
    module("Cluster/ServerFacts", ["BINMessages"], embeds: ["parameters.txt"]),
    module("Cluster/BINFormats", ["BINReplica", "BINCapture"]),
    module("Cluster/BINWeb", ["BINFormats", "BINTransport", .nio("NIOHTTP1")]),
    module("Cluster/ManagementProtocol", ["BINFormats", "ServerFacts"]),
    module("Cluster/BINManagement", ["ManagementProtocol", "BINWeb"]),
    module("Cluster/BINMember", ["BINCluster", "BINReplica", "BINTransport"]),
    module("Cluster/BINNode", ["BINMember", "BINGossip"]),
    module("Cluster/BINSources", ["BINMember", "BINManagement"]),
    module("Cluster/OpenSIPSBIN", ["BINSources"]),
    module(
        "Cluster/BINStore",
        ["BINFormats", "BINTransport", .sqlite, .target(name: "CHiredis", condition: .when(traits: ["Redis"]))],
        embeds: ["Redis/put.lua", "Redis/delete.lua"]),
    module("Cluster/BINMirror", ["OpenSIPSBIN", "BINStore"]),
    module("Cluster/Bindings", ["OpenSIPSBIN"]),
]

let doctor = [
    module(
        "Doctor/BINAnalysis", ["BINCluster", "BINGossip", "ManagementProtocol"], embeds: ["Doctor/Bugs/known-bugs.txt"])
]

let agent = [
    module("Agent/BINHealing", ["BINReplica"]),
    module("Agent/BINFailover", ["BINMessages"], settings: wireSettings),
    module("Agent/AgentProtocol", ["ManagementProtocol", "BINHealing"]),
    module("Agent/BINProvisioning", ["BINCluster", "BINGossip", "ManagementProtocol", "BINHealing", "CYAML", .sqlite]),
    module("Agent/BINQuestions", ["BINSources", "BINAnalysis", "AgentProtocol"]),
    module(
        "Agent/BINServices",
        [
            "BINQuestions", "BINNode", "BINRelay", "BINFailover", "BINMirror", "BINProvisioning", .signals, .subprocess,
            .system,
        ],
        embeds: ["console.html", "console.css", "console.js", "openapi.json"].map { "Console/\($0)" }
            + ["Sites/GossipPage.html"]),
    module("Agent/BINAgent", ["BINServices"], embeds: ["API/agent-schemas.json"]),
]

let tools = [
    executable("Sources/Tools/opensips-bin", ["BINAgent", "BINToolkit", "BINConformance", "CMalloc", .arguments]),
    // Optimising would only slow the build, because the cases mostly wait for the network.
    // No library product imports this module, so the flag does not affect other packages.
    module(
        "Tools/BINConformance", ["BINFormats", "BINTables", "BINTransport", .subprocess, .system],
        settings: commonSettings + [.unsafeFlags(["-Onone"])]),
    executable("Examples/Demo", as: "demo", ["BINAnalysis"]),
    executable("Examples/DemoCluster", as: "demo-cluster", ["SimulatedAgents", .signals]),
]

let checks = [
    tests("Toolkit/BINWireTests", ["BINWire"]),
    tests("Toolkit/BINMessagesTests", ["BINMessages"]),
    tests("Toolkit/BINTransportTests", ["BINTransport", "BINWeb", "ConsumerVictim", .nio("NIOEmbedded")]),
    tests("Toolkit/BINToolkitTests", ["BINToolkit", "ToolkitProperties"]),
    tests("Toolkit/BINCaptureTests", ["BINCapture"]),
    tests("Toolkit/CorpusTests", ["FuzzProperties"]),
    tests("Toolkit/FuzzReplayTests", ["FuzzProperties"]),
    tests("Cluster/BINClusterTests", ["BINCluster", "BINGossip", "BINCapture"]),
    tests("Cluster/BINGossipTests", ["BINCluster", "BINSimulation"]),
    tests("Cluster/BINReplicaTests", ["BINReplica"]),
    tests("Cluster/BINRelayTests", ["FuzzProperties"]),
    tests("Cluster/ServerFactsTests", ["ServerFacts"]),
    tests("Cluster/BINFormatsTests", ["BINFormats", "BINStore"]),
    tests("Cluster/BINWebTests", ["BINServices"]),
    tests("Cluster/ManagementProtocolTests", ["ManagementProtocol"]),
    tests("Cluster/BINManagementTests", ["BINManagement", "StandIns"]),
    tests("Cluster/BINNodeTests", ["BINServices", "StandIns"]),
    tests("Cluster/BINSourcesTests", ["OpenSIPSBIN", "SimulatedHosts"], data: ["Scenarios"]),
    tests("Cluster/OpenSIPSBINTests", ["OpenSIPSBIN"]),
    tests("Cluster/BINStoreTests", ["StoreVictim", "BINAnalysis", "BINMirror", "StandIns"]),
    tests("Cluster/BINMirrorTests", ["BINMirror", "StandIns"]),
    tests("Doctor/BINAnalysisTests", ["BINAnalysis"]),
    tests("Agent/BINHealingTests", ["BINHealing", "BINSimulation"], data: ["guard-verdicts.txt"]),
    tests("Agent/BINFailoverTests", ["BINFailover"]),
    tests("Agent/AgentProtocolTests", ["AgentProtocol"]),
    tests("Agent/BINProvisioningTests", ["BINProvisioning"]),
    tests("Agent/BINQuestionsTests", ["BINServices", "StandIns"]),
    tests("Agent/BINServicesTests", ["BINServices", "StandIns"]),
    tests("Agent/BINAgentTests", ["BINAgent"], data: ["rights.txt"]),
    tests("Agent/WholeAgentTests", ["SimulatedAgents"], data: ["Scripts"]),
    tests("Tools/CommandLineTests", ["opensips-bin", "bin-dev", "StandIns"]),
    tests("Tools/BINConformanceTests", ["BINConformance", "BINNode", "BINToolkit"]),
    tests("Tools/TutorialTests", ["BINToolkit", "BINMirror", "BINNode", "BINRelay", "BINFailover", "BINAnalysis"]),
]

let testSupport = [
    helper("TestSupport", ["BINMessages", "Scheduling"]),
    helper("StandIns", ["BINNode", "OpenSIPSBIN"]),
    helper("BINSimulation", ["BINGossip", "AgentProtocol"]),
    helper("SimulatedHosts", ["BINManagement"]),
    helper("SimulatedAgents", ["BINAgent", "BINSimulation", "SimulatedHosts"]),
    helper(
        "ToolkitProperties",
        ["BINCapture", "BINCluster", "BINTables", "BINTransport", "TestSupport", .nio("NIOEmbedded")],
        settings: lifetimeSettings),
    helper(
        "FuzzProperties",
        [
            "ToolkitProperties", "AgentProtocol", "Bindings", "BINAnalysis", "BINFailover", "BINProvisioning",
            "BINRelay", "BINStore",
        ], settings: lifetimeSettings),
    executable("Tests/Support/bin-dev", ["BINSimulation", "BINConformance", "BINServices", .arguments]),
    executable("Tests/Support/ConsumerVictim", ["BINTransport"]),
    executable("Tests/Support/StoreVictim", ["BINStore", "TestSupport"]),
    executable("Tests/Support/FaultRuns", as: "fault-runs", ["BINSimulation"]),
    // It needs declarations that the package in Tests/Benchmarks cannot reach.
    executable("Tests/Benchmarks/Internals/agent-work", as: "agent-work", ["BINHealing"]),
]

/// The benchmarks that need hidden declarations. Only `make benchmark` and `.ci/run full` ask for them.
func internalBenchmarks() -> [Target] {
    guard Context.environment["BIN_BENCHMARKS"] == "1" else { return [] }
    let programs: KeyValuePairs<String, [Target.Dependency]> = [
        "bin-benchmarks": ["BINCluster", "BINCapture", "BINTransport"], "console-benchmark": ["BINAnalysis"],
        "library-benchmark": ["OpenSIPSBIN", "BINNode"], "replica-benchmark": ["BINRelay"],
    ]
    return [
        .target(name: "CReference", path: "Tests/Benchmarks/Sources/CReference", linkerSettings: [.linkedLibrary("z")]),
        .target(name: "Measuring", dependencies: ["BINMessages"], path: "Tests/Benchmarks/Sources/Measuring"),
    ]
        + programs.map { name, modules in
            .executableTarget(
                name: name, dependencies: modules + ["CReference", "Measuring"],
                path: "Tests/Benchmarks/Internals/\(name)", swiftSettings: [.enableExperimentalFeature("Lifetimes")])
        }
}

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
        // Packaging/Bindings/build turns this archive into the library for C and Python. It has no interface for Swift.
        .library(name: "_Bindings", type: .static, targets: ["Bindings"]),
        // For the package in Fuzz/ alone; nothing in them is stable.
        .library(name: "_ToolkitProperties", targets: ["ToolkitProperties"]),
        .library(name: "_FuzzProperties", targets: ["FuzzProperties"]),
        // The same for the package in Tests/Benchmarks.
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
        .package(url: "https://github.com/apple/swift-collections", from: "1.1.0"),
        .package(url: "https://github.com/apple/swift-log", from: "1.16.0"),
        .package(url: "https://github.com/apple/swift-metrics", from: "2.5.0"),
        .package(url: "https://github.com/swift-server/swift-service-lifecycle", from: "2.6.0"),
        .package(url: "https://github.com/swiftlang/swift-subprocess", from: "1.0.2", traits: []),
        .package(url: "https://github.com/apple/swift-system", from: "1.5.0"),
    ],
    targets: withIndirectDependencies(
        support + toolkit + cluster + doctor + agent + tools + checks + testSupport + internalBenchmarks())
)
