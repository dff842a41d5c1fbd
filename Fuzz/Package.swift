// swift-tools-version: 6.2
import PackageDescription

/// Whether to build only the targets of the toolkit, which need a third of the code.
let isToolkitOnly = Context.environment["FUZZ_SCOPE"] == "toolkit"
let properties = isToolkitOnly ? "_ToolkitProperties" : "_FuzzProperties"

let package = Package(
    name: "Fuzz",
    dependencies: [.package(name: "opensips-bin", path: "..", traits: ["Sodium", "SQLite", "Redis"])],
    targets: [
        .target(name: "CLibFuzzer"),
        .executableTarget(
            name: "bin-fuzz",
            dependencies: ["CLibFuzzer", .product(name: properties, package: "opensips-bin")],
            swiftSettings: [.swiftLanguageMode(.v6), .enableExperimentalFeature("Lifetimes")]
                + (isToolkitOnly ? [.define("TOOLKIT_ONLY")] : [])
        ),
    ]
)
