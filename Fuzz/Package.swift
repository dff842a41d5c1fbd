// swift-tools-version: 6.2
import PackageDescription

let package = Package(
    name: "Fuzz",
    dependencies: [.package(name: "opensips-bin", path: "..", traits: ["Sodium", "SQLite", "Redis"])],
    targets: [
        .target(name: "CLibFuzzer"),
        .executableTarget(
            name: "bin-fuzz",
            dependencies: ["CLibFuzzer", .product(name: "_FuzzProperties", package: "opensips-bin")],
            swiftSettings: [.swiftLanguageMode(.v6), .enableExperimentalFeature("Lifetimes")]
        ),
    ]
)
