import BINCapture
import BINMessages
import ServerFacts

@testable import BINAnalysis

extension ObservedCluster {
    /// Creates a cluster of which only the configurations are known. Their includes are missing.
    init(scripts: [String], release: Release? = Release(3, 6, 8)) {
        self.init(period: .init(nanosecondsSinceEpoch: 0) ... .init(nanosecondsSinceEpoch: 0))
        configurations = scripts.enumerated().map { index, text in
            var settings = ScriptReader.settings(in: Array(text.utf8), at: "\(index + 1).cfg") {
                (_, _) throws(ScriptReader.Unreadable) in
                throw ScriptReader.Unreadable("it is missing")
            }
            settings.release = release
            return settings
        }
    }
}

extension ObservedCluster {
    /// The findings, without the notices about risks that most clusters have.
    var faults: [Finding] { findings().filter { !$0.has(.advice) } }
}
