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

let package = Package(
    name: "Examples",
    dependencies: [
        .package(name: "opensips-bin", path: ".."),
        .package(url: "https://github.com/apple/swift-nio", from: "2.101.0"),
    ],
    targets: [
        example("registration-webhook", ["BINMessages", "BINTransport"]),
        example("csv-producer", ["BINWire", "BINMessages", "BINTransport"]),
        example(
            "prometheus-exporter", ["BINMessages", "BINTransport"],
            [.product(name: "NIOCore", package: "swift-nio"), .product(name: "NIOPosix", package: "swift-nio")]),
        example("sidecar", ["BINGossip", "BINMessages", "BINNode", "BINWire"]),
        example("gossip-roles", ["BINGossip", "BINMessages", "BINNode", "BINWire"]),
    ]
)
