// swift-tools-version: 6.2
import PackageDescription

let settings: [SwiftSetting] = [
    .swiftLanguageMode(.v6),
    .enableUpcomingFeature("ExistentialAny"),
    .enableUpcomingFeature("MemberImportVisibility"),
]

func example(_ name: String, _ products: [String], _ more: [Target.Dependency] = []) -> Target {
    .executableTarget(
        name: name, dependencies: products.map { .product(name: $0, package: "opensips-bin") } + more,
        swiftSettings: settings)
}

let arguments = Target.Dependency.product(name: "ArgumentParser", package: "swift-argument-parser")

let package = Package(
    name: "Examples",
    dependencies: [
        .package(name: "opensips-bin", path: ".."),
        .package(url: "https://github.com/apple/swift-argument-parser", from: "1.8.2"),
        .package(url: "https://github.com/hummingbird-project/hummingbird", from: "2.28.1", traits: []),
        .package(url: "https://github.com/swift-server/swift-service-lifecycle", from: "2.6.0"),
        .package(url: "https://github.com/swiftcsv/SwiftCSV", from: "0.10.0"),
    ],
    targets: [
        example(
            "rating", ["BINToolkit"],
            [arguments]
                + ["ServiceLifecycle", "UnixSignals"].map { .product(name: $0, package: "swift-service-lifecycle") }),
        example("registration-webhook", ["OpenSIPSBIN"], [arguments]),
        example("csv-producer", ["OpenSIPSBIN"], [arguments, "SwiftCSV"]),
        example(
            "prometheus-exporter", ["OpenSIPSBIN"], [arguments, .product(name: "Hummingbird", package: "hummingbird")]),
        example("call-limit", ["OpenSIPSBIN"], [arguments]),
        example("presence-board", ["OpenSIPSBIN"], [arguments]),
        example("stand-in", ["OpenSIPSBIN"]),
        example("sidecar", ["BINGossip", "BINMessages", "BINNode", "BINWire"]),
        example("gossip-roles", ["BINGossip", "BINMessages", "BINNode", "BINWire"]),
    ]
)
