// swift-tools-version: 6.2
import PackageDescription

// These benchmarks use only public declarations. The main package builds those in Internals.

/// Libraries of this repository.
func products(_ names: String...) -> [Target.Dependency] {
    names.map { .product(name: $0, package: "opensips-bin") }
}

let package = Package(
    name: "Benchmarks",
    dependencies: [
        .package(name: "opensips-bin", path: "../.."),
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
            name: "message-benchmark",
            dependencies: ["Measuring"] + products("BINToolkit"),
            swiftSettings: [.swiftLanguageMode(.v6)]
        ),
        .executableTarget(
            name: "stream-benchmark", dependencies: ["CReference", "Measuring"] + products("BINToolkit")),
        .target(name: "RedisPeer"),
        .executableTarget(name: "table-benchmark", dependencies: ["Measuring", "RedisPeer"] + products("BINToolkit")),
        .executableTarget(name: "table-peer", dependencies: products("BINToolkit")),
        .executableTarget(
            name: "gossip-benchmark",
            dependencies: ["Measuring", "RedisPeer", .product(name: "Logging", package: "swift-log")]
                + products("BINGossip", "BINMessages", "BINNode", "BINWire"),
            swiftSettings: [.swiftLanguageMode(.v6)]
        ),
    ]
)

// Only 'make benchmark' sets this, because swift-protobuf takes minutes to build, and libzmq must be installed.
let hasPeers = Context.environment["BENCHMARK_PEERS"] != nil
// gRPC takes much longer still.
let hasGRPC = Context.environment["BENCHMARK_GRPC"] != nil

if hasPeers || hasGRPC {
    package.dependencies.append(.package(url: "https://github.com/apple/swift-protobuf", from: "1.30.0"))
}
if hasPeers {
    package.targets.append(.executableTarget(name: "zmq-peer", linkerSettings: [.linkedLibrary("zmq")]))
    package.targets.append(
        .executableTarget(
            name: "protobuf-benchmark",
            dependencies: ["Measuring", .product(name: "SwiftProtobuf", package: "swift-protobuf")]
                + products("BINMessages")))
}
if hasGRPC {
    package.dependencies += [
        .package(url: "https://github.com/grpc/grpc-swift-2", from: "2.4.0"),
        .package(url: "https://github.com/grpc/grpc-swift-nio-transport", from: "2.9.0"),
        .package(url: "https://github.com/grpc/grpc-swift-protobuf", from: "2.4.0"),
    ]
    package.targets.append(
        .executableTarget(
            name: "grpc-peer",
            dependencies: [
                .product(name: "GRPCCore", package: "grpc-swift-2"),
                .product(name: "GRPCNIOTransportHTTP2Posix", package: "grpc-swift-nio-transport"),
                .product(name: "GRPCProtobuf", package: "grpc-swift-protobuf"),
                .product(name: "SwiftProtobuf", package: "swift-protobuf"),
            ],
            exclude: ["tariff.proto"]))
}
