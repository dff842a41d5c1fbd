import LibC
import Scheduling

// The transport of `mi_fifo` (MI-2 to MI-4). Each call of the system gets an array with its own length.

extension Exchange {
    /// The number of bytes that a FIFO takes in one piece. Longer requests could mix with those of other programs.
    private static let requestLimit = 4096

    func perform(overFIFO path: String, replyFolder: String?, _ work: BlockingWork) throws(ManagementError) {
        let name = "opensips_bin_\(UInt64.random(in: 0 ... .max))"
        let message = Array(":\(name):".utf8) + request
        guard message.count < Self.requestLimit else { throw .refused("the request is too long for a FIFO") }
        var status = stat()
        guard stat(path, &status) == 0 else { throw .unreached }
        guard status.st_mode & S_IFMT == S_IFIFO else {
            throw .refused("the file is not a FIFO; for the socket of mi_datagram, write unix:FILE")
        }
        // `fs.protected_fifos` forbids only calls with O_CREAT.
        let server = open(path, O_WRONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC)
        guard server >= 0 else { throw .unreached }
        defer { close(server) }
        // The owner of the folder could have replaced the FIFO with a link to any file.
        guard fstat(server, &status) == 0, status.st_mode & S_IFMT == S_IFIFO else {
            throw .refused("the file is not a FIFO")
        }
        try turn.lock(server, of: release, work)
        // No command tells `reply_dir`, and a wrong guess costs an error in the log. So each likely folder gets a FIFO.
        let beside = path.lastIndex(of: "/").map { String(path[..<$0]) } ?? "."
        let folders = Set([replyFolder, beside, "/tmp"].compactMap { $0 }).sorted()
        let replies = folders.compactMap { ReplyFIFO(in: $0, named: name, writer: status.st_uid) }
        defer { for reply in replies { reply.remove() } }
        guard !replies.isEmpty else {
            throw .refused("cannot create a FIFO for the answer in \(folders.joined(separator: " or "))")
        }
        guard Self.writeWithoutSignal(message, to: server) else { throw .unreached }
        do throws(ManagementError) {
            try read(replies, among: folders, from: server, work)
        } catch {
            if isLong { for reply in replies { reply.discardRest() } }
            throw error
        }
    }

    private func read(_ replies: [ReplyFIFO], among folders: [String], from server: CInt, _ work: BlockingWork)
        throws(ManagementError)
    {
        let closed = folders.filter { !replies.map(\.folder).contains($0) }
        let hint =
            ": it is busy, or its reply_dir is not \(replies.map(\.folder).joined(separator: " or ")) "
            + (closed.isEmpty
                ? "(name a folder that you may write with fifo:FILE?reply-dir=FOLDER)"
                : "(this user may not write to \(closed.joined(separator: " or ")); name any other folder with fifo:FILE?reply-dir=FOLDER)")
        let reply = try wait(for: replies.map(\.descriptor), work, fifo: server, hint: isLong ? "" : hint)
        answer.folder = replies.first { $0.descriptor == reply }?.folder
        let size = 1 << 16
        var part = [UInt8](repeating: 0, count: size)
        var isEmpty = true
        while true {
            let count = LibC.read(try wait(for: [reply], work), &part, size)
            if count == 0 { break }
            if count > 0 {
                try answer.append(part[..<count])
                isEmpty = false
            } else if errno != EAGAIN, errno != EINTR {
                throw .silent("\(SystemError.last)")
            }
        }
        if isEmpty { throw .silent("it closed the FIFO without an answer") }
    }

    /// Writes to a FIFO. If the server has just ended, SIGPIPE must not end this program.
    private static func writeWithoutSignal(_ bytes: [UInt8], to descriptor: CInt) -> Bool {
        var (signals, before) = (sigset_t(), sigset_t())
        sigemptyset(&signals)
        sigaddset(&signals, SIGPIPE)
        pthread_sigmask(SIG_BLOCK, &signals, &before)
        defer { pthread_sigmask(SIG_SETMASK, &before, nil) }
        if write(descriptor, bytes, bytes.count) == bytes.count { return true }
        var (pending, number) = (sigset_t(), CInt(0))
        sigpending(&pending)
        if sigismember(&pending, SIGPIPE) == 1 { sigwait(&signals, &number) }
        return false
    }
}
