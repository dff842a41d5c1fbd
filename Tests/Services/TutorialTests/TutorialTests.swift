import Foundation
import TestSupport
import Testing

/// The articles show the files in `Examples/`, which are compiled with these tests.
@Suite struct TutorialTests {
    /// The articles, each with its example.
    private static let articles = [
        ("Library/BINAnalysis/BINAnalysis.docc/BINAnalysis.md", "UserHistory"),
        ("Access/BINCapture/BINCapture.docc/BINCapture.md", "CaptureFilter"),
        ("Core/BINCluster/BINCluster.docc/BINCluster.md", "ClusterRunner"),
        ("Core/BINFailover/BINFailover.docc/BINFailover.md", "LockedTag"),
        ("Core/BINGossip/BINGossip.docc/BINGossip.md", "GossipRunner"),
        ("Access/BINManagement/BINManagement.docc/BINManagement.md", "UserAgents"),
        ("Core/BINMessages/BINMessages.docc/ReceiveRegistrations.md", "ReceiveRegistrations"),
        ("Library/BINNode/BINNode.docc/BINNode.md", "PacketSenders"),
        ("Core/BINRelay/BINRelay.docc/BINRelay.md", "UpgradeSteps"),
        ("Core/BINReplica/BINReplica.docc/BINReplica.md", "Registrations"),
        ("Access/BINStore/BINStore.docc/BINStore.md", "ContactTable"),
        ("Services/BINMirror/BINMirror.docc/BINMirror.md", "MirrorRegistrations"),
        ("Access/BINTransport/BINTransport.docc/BINTransport.md", "PacketCopies"),
        ("Services/BINWeb/BINWeb.docc/BINWeb.md", "RegistrationSite"),
        ("Core/BINWire/BINWire.docc/BINWire.md", "PacketCounter"),
        ("Library/BINToolkit/BINToolkit.docc/BINToolkit.md", "MeterReadings"),
        ("Library/OpenSIPSBIN/OpenSIPSBIN.docc/OpenSIPSBIN.md", "Publisher"),
    ]

    /// Returns the text of a file of the package.
    private func text(_ path: String) throws -> String {
        try String(contentsOfFile: Repository.path(path), encoding: .utf8)
    }

    @Test(arguments: articles)
    func `an article shows its example, which has at most 30 lines`(article: String, example: String) throws {
        let code = try text("Tests/Services/TutorialTests/Examples/\(example).swift")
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
