// swift-tools-version: 6.2
import PackageDescription

/// Libraries of this repository.
func products(_ names: String...) -> [Target.Dependency] {
    names.map { .product(name: $0, package: "opensips-bin") }
}

let package = Package(
    name: "Benchmarks",
    dependencies: [
        .package(name: "opensips-bin", path: ".."),
        .package(url: "https://github.com/apple/swift-log", from: "1.16.0"),
    ],
    targets: [
        .target(name: "CReference", linkerSettings: [.linkedLibrary("z")]),
        .target(
            name: "Measuring",
            dependencies: products("BINWire", "BINMessages"),
            swiftSettings: [.swiftLanguageMode(.v6)]
        ),
        .executableTarget(
            name: "contact-benchmark",
            dependencies: ["CReference", "Measuring"] + products("BINWire", "BINMessages"),
            swiftSettings: [.swiftLanguageMode(.v6)]
        ),
        .executableTarget(
            name: "counter-benchmark",
            dependencies: ["CReference", "Measuring"] + products("BINWire", "BINMessages", "BINReplica"),
            swiftSettings: [.swiftLanguageMode(.v6)]
        ),
        .executableTarget(
            name: "bin-benchmarks",
            dependencies: ["CReference", "Measuring"]
                + products("BINWire", "BINMessages", "BINCluster", "BINCapture", "BINTransport"),
            swiftSettings: [.swiftLanguageMode(.v6), .enableExperimentalFeature("Lifetimes")]
        ),
        .executableTarget(
            name: "replica-benchmark",
            dependencies: ["CReference", "Measuring"] + products("BINWire", "BINMessages", "BINReplica", "BINRelay"),
            swiftSettings: [.swiftLanguageMode(.v6), .enableExperimentalFeature("Lifetimes")]
        ),
        .executableTarget(
            name: "library-benchmark",
            dependencies: ["Measuring"]
                + products("OpenSIPSBIN", "BINWire", "BINMessages", "BINCluster", "BINNode", "BINTransport"),
            swiftSettings: [.swiftLanguageMode(.v6)]
        ),
        .executableTarget(
            name: "console-benchmark",
            dependencies: products("BINWire", "BINMessages", "BINCapture", "BINAnalysis"),
            swiftSettings: [.swiftLanguageMode(.v6)]
        ),
        .executableTarget(
            name: "gossip-benchmark",
            dependencies: ["Measuring", .product(name: "Logging", package: "swift-log")]
                + products("BINGossip", "BINMessages", "BINNode", "BINWire"),
            swiftSettings: [.swiftLanguageMode(.v6)]
        ),
    ]
)

// Only 'make benchmark' sets this, because swift-protobuf takes minutes to build.
if Context.environment["BENCHMARK_PROTOBUF"] != nil {
    package.dependencies.append(.package(url: "https://github.com/apple/swift-protobuf", from: "1.30.0"))
    package.targets.append(
        .executableTarget(
            name: "protobuf-benchmark",
            dependencies: ["Measuring", .product(name: "SwiftProtobuf", package: "swift-protobuf")]
                + products("BINMessages")))
}
