import BINMessages
import LibC
import ManagementProtocol
import Scheduling

/// One request and its answer.
package struct Exchange: Sendable {
    package let request: [UInt8]
    let timeout: Duration
    /// Whether the answer grows with the data of the server.
    let isLong: Bool
    /// The release of the server; nil if it is not known yet.
    let release: Release?
    let answer: AnswerSpool
    let turn: ManagementTurn
    private let address: ManagementAddress

    /// Waits for the turn of the request.
    init(
        _ request: [UInt8], to address: ManagementAddress, timeout: Duration, patience: Duration, isLong: Bool,
        release: Release?
    ) async {
        (self.request, self.address, self.timeout) = (request, address, timeout)
        (self.isLong, self.release) = (isLong, release)
        answer = AnswerSpool(AnswerLimits(isList: isLong))
        turn = await ManagementTurn(at: address, isList: isLong, timeout: timeout, patience: patience)
    }

    var elapsed: Duration { turn.elapsed }

    /// Adds bytes to the answer. This blocks.
    package func receive(_ bytes: [UInt8]) throws(ManagementError) { try answer.append(bytes[...]) }

    /// Sends the request, and fills ``answer``.
    func perform() async throws(ManagementError) {
        defer { turn.end() }
        guard !Task.isCancelled else { throw .silent("interrupted") }
        try await Current.machine.perform(self)
    }

    func transmit() async throws(ManagementError) {
        switch address {
        case .http(let web): try await perform(over: web)
        case .fifo(let path, let folder):
            try await BlockingWork.run { (work) throws(ManagementError) in
                try perform(overFIFO: path, replyFolder: folder, work)
            }
        case .udp(let server):
            try await BlockingWork.run { (work) throws(ManagementError) in try perform(overUDP: server, work) }
        case .unix(let path):
            try await BlockingWork.run { (work) throws(ManagementError) in try perform(overSocket: path, work) }
        }
    }

    /// Blocks until one of the descriptors can be read, and returns it.
    /// - Parameters:
    ///   - fifo: the open FIFO of the server, if the request went there.
    ///   - hint: a possible cause of a timeout.
    func wait(for descriptors: [CInt], _ work: BlockingWork, fifo: CInt? = nil, hint: String = "")
        throws(ManagementError) -> CInt
    {
        var waiting = descriptors.map { pollfd(fd: $0, events: Int16(POLLIN), revents: 0) }
        while true {
            guard !turn.isOver(at: fifo) else { throw .silent("no answer in time" + hint) }
            // A short request may finish, because servers log an error if its reader has left.
            guard !work.isCancelled || elapsed < .milliseconds(500) else { throw .silent("interrupted") }
            // `waiting` has one structure per descriptor.
            poll(&waiting, nfds_t(descriptors.count), 20)
            if let ready = waiting.first(where: { $0.revents != 0 }) { return ready.fd }
        }
    }
}

extension ManagementError {
    /// The words of each error about an answer that exceeds the buffer of the server (MI-6).
    static let overflow = "500: the answer probably"

    /// Whether a shorter answer may succeed.
    var isOverflow: Bool { description.contains(Self.overflow) }

    /// Explains why the last call of the system could not reach the file or port of a server.
    static var unreached: ManagementError {
        let error = SystemError.last
        switch error.code {
        case ENOENT: return .down("no such file")
        case ENXIO, EPIPE: return .down("no process reads the FIFO")
        case ECONNREFUSED: return .down("connection refused")
        case EACCES, EPERM: return .refused("permission denied; run this as root, or as the user of the server")
        case EAGAIN: return .silent("it has not read earlier requests")
        default: return .silent("\(error)")
        }
    }
}
