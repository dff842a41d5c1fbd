import BINFormats
package import BINMessages
import BINReplica
package import BINWeb

/// The body of a request with which a program publishes contacts or counts.
package struct ProgramBody {
    private let bytes: [UInt8]
    private let hasFrames: Bool

    package init(of request: HTTPRequest) {
        bytes = request.body
        hasFrames = request.headers["content-type"] == ProgramRoute.frames
    }

    package func contacts(isRemoval: Bool) throws(ClusterError) -> [Contact] {
        guard hasFrames else {
            return try objects().map { json throws(ClusterError) in try Contact(json: json, needsEnd: !isRemoval) }
        }
        guard let records = ChangeFrame.records(in: bytes) else {
            throw ClusterError(.invalidSetting, "the frames of the request cannot be read")
        }
        return records.compactMap(\.contact)
    }

    package func counts() throws(ClusterError) -> [OwnCount] { try objects().map(OwnCount.init(json:)) }

    private func objects() throws(ClusterError) -> [JSONValue] {
        let value = try Settings.parse(bytes)
        return value.array ?? [value]
    }
}
