import BINFormats
import BINMember
import BINReplica
import BINWeb
import NIOCore
import NIOHTTP1

/// Lets a stand-in for an agent answer like one that is cut off. Its member stays linked, so it misses no change.
struct TestPartition: Sendable {
    private let api: ClientAPI
    private let isCutOff: @Sendable () -> Bool

    private static let gap = ClusterGap("the agent is cut off")

    init(of api: ClientAPI, isCutOff: @escaping @Sendable () -> Bool) { (self.api, self.isCutOff) = (api, isCutOff) }

    func respond(_ request: HTTPRequest) async -> HTTPResponse {
        if request.path == ProgramRoute.changes { return holdingBack(await api.respond(request)) }
        guard isCutOff(), !request.path.hasPrefix(ProgramRoute.leaseList) else { return await api.respond(request) }
        guard request.path == ProgramRoute.cluster else {
            return ClientAPI.response(to: ClusterError(.unavailable, Self.gap.reason))
        }
        let status = ClusterStatus(servers: [], gap: Self.gap)
        return .json(JSONValue.object(status.members + [("majority", .bool(false))]).text)
    }

    private func holdingBack(_ response: HTTPResponse) -> HTTPResponse {
        guard case .stream(let stream) = response.body else { return response }
        let isBinary = response.type == ProgramRoute.frames
        var response = response
        response.body = .stream { write in
            var held: [ByteBuffer]?
            try await stream { piece in
                if isCutOff() {
                    let beat = ByteBuffer(bytes: isBinary ? ChangeFrame.beat : [10])
                    try await write(held == nil ? Self.bytes(of: .stale(Self.gap), isBinary: isBinary) : beat)
                    held = (held.take() ?? []) + [piece]
                } else if let missed = held.take() {
                    for piece in missed + [piece, Self.bytes(of: .current, isBinary: isBinary)] {
                        try await write(piece)
                    }
                } else {
                    try await write(piece)
                }
            }
        }
        return response
    }

    private static func bytes(of mark: ClusterChange, isBinary: Bool) -> ByteBuffer {
        let details = ChangeDetails(at: ReplicaTime(milliseconds: NodeClock.unixMilliseconds))
        var (bytes, refiner) = ([UInt8](), DetailRefiner())
        guard isBinary else { return ByteBuffer(string: refiner.refine(mark, details).json.text + "\n") }
        ChangeFrame.append(mark, details, to: &bytes)
        return ByteBuffer(bytes: bytes)
    }
}
