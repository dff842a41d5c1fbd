import BINTransport
import BINWire
import Scheduling

extension SourceEvent {
    /// Opens a connection to a node, closes it at once, and returns the result as ``probed(_:_:isRefused:)``.
    static func probe(_ node: Int32, at url: BINEndpoint) async -> SourceEvent {
        do {
            try await Current.network.probe(url, within: .seconds(2))
            return .probed(node, url, isRefused: nil)
        } catch {
            return .probed(node, url, isRefused: SocketFailure(error).isRefused)
        }
    }
}
