import Foundation
import TestSupport
import Testing

/// The articles show the files in `Examples/`, which are compiled with these tests.
@Suite struct TutorialTests {
    /// The articles, each with its example.
    private static let articles = [
        ("Doctor/BINAnalysis/BINAnalysis.docc/BINAnalysis.md", "UserHistory"),
        ("Toolkit/BINCapture/BINCapture.docc/BINCapture.md", "CaptureFilter"),
        ("Cluster/BINCluster/BINCluster.docc/BINCluster.md", "ClusterRunner"),
        ("Agent/BINFailover/BINFailover.docc/BINFailover.md", "LockedTag"),
        ("Cluster/BINGossip/BINGossip.docc/BINGossip.md", "GossipRunner"),
        ("Cluster/BINManagement/BINManagement.docc/BINManagement.md", "UserAgents"),
        ("Toolkit/BINMessages/BINMessages.docc/ReceiveRegistrations.md", "ReceiveRegistrations"),
        ("Cluster/BINNode/BINNode.docc/BINNode.md", "PacketSenders"),
        ("Cluster/BINRelay/BINRelay.docc/BINRelay.md", "UpgradeSteps"),
        ("Cluster/BINReplica/BINReplica.docc/BINReplica.md", "Registrations"),
        ("Cluster/BINStore/BINStore.docc/BINStore.md", "ContactTable"),
        ("Cluster/BINMirror/BINMirror.docc/BINMirror.md", "MirrorRegistrations"),
        ("Toolkit/BINTransport/BINTransport.docc/BINTransport.md", "PacketCopies"),
        ("Cluster/BINWeb/BINWeb.docc/BINWeb.md", "RegistrationSite"),
        ("Toolkit/BINWire/BINWire.docc/BINWire.md", "PacketCounter"),
        ("Toolkit/BINToolkit/BINToolkit.docc/BINToolkit.md", "MeterReadings"),
        ("Cluster/OpenSIPSBIN/OpenSIPSBIN.docc/OpenSIPSBIN.md", "Publisher"),
    ]

    /// Returns the text of a file of the package.
    private func text(_ path: String) throws -> String {
        try String(contentsOfFile: Repository.path(path), encoding: .utf8)
    }

    @Test(arguments: articles)
    func `an article shows its example, which has at most 30 lines`(article: String, example: String) throws {
        let code = try text("Tests/Tools/TutorialTests/Examples/\(example).swift")
        #expect(try text("Sources/\(article)").contains("```swift\n\(code)```\n"))
        #expect(code.split(separator: "\n").filter { !$0.hasPrefix("import") }.count <= 30)
    }

    @Test func `every library product has an article with an example`() throws {
        let products = try text("Package.swift").matches(of: /\.library\(name: "([A-Z]\w+)"/).map { String($0.1) }
        // BINHTTP is only the former name of BINWeb.
        let described = Self.articles.map { String($0.0.split(separator: "/")[1]) }
        #expect(products.filter { $0 != "BINHTTP" }.sorted() == described.sorted())
    }
}
