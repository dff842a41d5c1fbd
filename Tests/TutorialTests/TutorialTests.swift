import Foundation
import Testing

/// The articles show the files in `Examples/`, which are compiled with these tests.
@Suite struct TutorialTests {
    /// The articles, each with its example.
    private static let articles = [
        ("BINAnalysis/BINAnalysis.docc/BINAnalysis.md", "UserHistory"),
        ("BINCapture/BINCapture.docc/BINCapture.md", "CaptureFilter"),
        ("BINCluster/BINCluster.docc/BINCluster.md", "ClusterRunner"),
        ("BINFailover/BINFailover.docc/BINFailover.md", "LockedTag"),
        ("BINGossip/BINGossip.docc/BINGossip.md", "GossipRunner"),
        ("BINManagement/BINManagement.docc/BINManagement.md", "UserAgents"),
        ("BINMessages/BINMessages.docc/ReceiveRegistrations.md", "ReceiveRegistrations"),
        ("BINNode/BINNode.docc/BINNode.md", "LiveRegistrations"),
        ("BINRelay/BINRelay.docc/BINRelay.md", "UpgradeSteps"),
        ("BINReplica/BINReplica.docc/BINReplica.md", "Registrations"),
        ("BINStore/BINStore.docc/BINStore.md", "MirrorRegistrations"),
        ("BINTransport/BINTransport.docc/BINTransport.md", "PacketCopies"),
        ("BINWeb/BINWeb.docc/BINWeb.md", "RegistrationSite"),
        ("BINWire/BINWire.docc/BINWire.md", "PacketCounter"),
        ("OpenSIPSBIN/OpenSIPSBIN.docc/OpenSIPSBIN.md", "Publisher"),
    ]

    /// Returns the text of a file of the package.
    private func text(_ path: String) throws -> String {
        let root = URL(fileURLWithPath: #filePath).deletingLastPathComponent().appendingPathComponent("../..")
        return try String(contentsOf: root.appendingPathComponent(path), encoding: .utf8)
    }

    @Test(arguments: articles)
    func `an article shows its example, which has at most 30 lines`(article: String, example: String) throws {
        let code = try text("Tests/TutorialTests/Examples/\(example).swift")
        #expect(try text("Sources/\(article)").contains("```swift\n\(code)```\n"))
        #expect(code.split(separator: "\n").filter { !$0.hasPrefix("import") }.count <= 30)
    }

    @Test func `every library product has an article with an example`() throws {
        let products = try text("Package.swift").matches(of: /\.library\(name: "([A-Z]\w+)"/).map { String($0.1) }
        // BINHTTP is only the former name of BINWeb.
        #expect(products.filter { $0 != "BINHTTP" }.sorted() == Self.articles.map { String($0.0.prefix { $0 != "/" }) })
    }
}
