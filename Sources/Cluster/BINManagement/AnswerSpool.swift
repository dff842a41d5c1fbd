import LibC
import ManagementProtocol
import Synchronization

/// An answer between its arrival and its use. A long one waits in a temporary file without a name.
///
/// A server answers no other command while it waits for a reader (MI-3). So the answer is taken at full speed, however
/// slow its consumer is. The methods block. Each call of the system gets an array with its own length.
final class AnswerSpool: Sendable {
    private struct State {
        var limits: AnswerLimits
        var tail: [UInt8] = []
        var file: CInt = -1
        var written = 0
        var read = 0
        var folder: String?
    }

    private let state: Mutex<State>

    private static let partSize = 256 << 10

    init(_ limits: AnswerLimits) { state = Mutex(State(limits: limits)) }

    /// The folder of the FIFO from which the answer comes.
    var folder: String? {
        get { state.withLock { $0.folder } }
        set { state.withLock { $0.folder = newValue } }
    }

    deinit { state.withLock { if $0.file >= 0 { close($0.file) } } }

    func append(_ bytes: ArraySlice<UInt8>) throws(ManagementError) {
        try state.withLock { (state) throws(ManagementError) in
            if let failure = state.limits.add(bytes) { throw .refused(failure.description) }
            state.tail += bytes
            guard state.tail.count >= Self.partSize else { return }
            if state.file < 0 { state.file = try Self.temporaryFile() }
            var disk = statvfs()
            // Some file systems report no size.
            if fstatvfs(state.file, &disk) == 0, disk.f_blocks > 0,
                !state.limits.fits(besideFree: Double(disk.f_bavail) * Double(disk.f_frsize))
            {
                throw Self.failure("it would take more than half of the free space")
            }
            while !state.tail.isEmpty {
                let count = write(state.file, state.tail, state.tail.count)
                guard count > 0 else { throw Self.failure() }
                state.written += count
                state.tail.removeFirst(count)
            }
        }
    }

    /// The whole answer if it is short, so that reading it cannot block.
    var shortAnswer: [UInt8]? { state.withLock { $0.written == 0 ? $0.tail : nil } }

    /// Returns the next part of the answer, and whether it is the last one.
    func next() throws(ManagementError) -> (bytes: [UInt8], isLast: Bool) {
        try state.withLock { (state) throws(ManagementError) in
            guard state.read < state.written else { return (state.tail, true) }
            var part = [UInt8](repeating: 0, count: Self.partSize)
            let count = pread(state.file, &part, Self.partSize, off_t(state.read))
            guard count > 0 else { throw Self.failure() }
            state.read += count
            part.removeLast(Self.partSize - count)
            return (part, false)
        }
    }

    private static func temporaryFile() throws(ManagementError) -> CInt {
        let path = "\(temporaryFolder)/opensips-bin-\(UInt64.random(in: 0 ... .max))"
        let file = open(path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
        guard file >= 0 else { throw failure() }
        unlink(path)
        return file
    }

    private static func failure(_ reason: String = "\(SystemError.last)") -> ManagementError {
        .refused("cannot keep the answer in \(temporaryFolder): \(reason); TMPDIR names another folder")
    }
}
