import BINCapture
import BINFormats
import BINWire
import LibC

/// The file to which a command writes packets. It is private, has one writer, and never costs the content of an earlier file.
final class OutputFile: Sendable {
    static let help = "An earlier file of packets is renamed, such as x.pcap to x.1.pcap. Any other file is refused."

    let name: String
    private let descriptor: CInt
    /// Pipes and devices have no disk.
    private let isRegular: Bool

    /// Opens the file. An earlier one with packets gets another name, and any other one is refused.
    /// - Parameter path: `-` for standard output.
    init(_ path: String) throws(CommandFailure) {
        name = path == "-" ? "standard output" : path
        if path == "-" {
            guard isatty(STDOUT_FILENO) == 0 else {
                throw CommandFailure("packets are not written to a terminal: name a file, or add a pipe")
            }
            descriptor = dup(STDOUT_FILENO)
        } else if WholeFile(path).isSpecial {
            descriptor = open(path, O_WRONLY | O_CLOEXEC)
        } else {
            descriptor = try Self.openEmpty(path)
        }
        guard descriptor >= 0 else { throw Self.failure(name) }
        var status = stat()
        isRegular = fstat(descriptor, &status) == 0 && status.st_mode & S_IFMT == S_IFREG
    }

    deinit { close(descriptor) }

    func append(_ bytes: [UInt8]) throws(CommandFailure) {
        do { try WholeFile.writeAll(bytes, to: descriptor) } catch { throw Self.failure(name, error) }
    }

    /// Returns when all bytes are on the disk.
    func synchronise() throws(CommandFailure) {
        guard !isRegular || fsync(descriptor) == 0 else { throw Self.failure(name) }
    }

    private static func failure(_ name: String, _ error: SystemError = .last) -> CommandFailure {
        CommandFailure("cannot write \(name): \(error)")
    }

    /// Returns the locked descriptor of an empty file.
    private static func openEmpty(_ path: String) throws(CommandFailure) -> CInt {
        // The first round may set a file aside, and another command may do so between the opening and the lock.
        for _ in 0..<3 {
            let descriptor = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0o600)
            guard descriptor >= 0 else { throw failure(path) }
            var isKept = false
            defer { if !isKept { close(descriptor) } }
            if flock(descriptor, LOCK_EX | LOCK_NB) != 0, errno == EWOULDBLOCK { break }
            var (opened, named) = (stat(), stat())
            guard fstat(descriptor, &opened) == 0, stat(path, &named) == 0, opened.st_ino == named.st_ino else {
                continue
            }
            guard opened.st_size > 0 else {
                isKept = true
                WholeFile(path).saveFolder()
                return descriptor
            }
            try setAside(path)
        }
        throw CommandFailure("another command writes \(path): name another file")
    }

    /// Renames a file of packets, such as `night.pcap` to `night.1.pcap`. A link keeps its target.
    private static func setAside(_ path: String) throws(CommandFailure) {
        let start = (try? WholeFile(path).contents(upTo: 4)) ?? []
        let magic = start.reversed().reduce(UInt32(0)) { $0 << 8 | UInt32($1) }
        guard magic == Framing.magic || CaptureFileReader.isCapture(magic) else {
            throw CommandFailure("\(path) is not a file of packets, and is left as it was: name another file")
        }
        guard let resolved = realpath(path, nil) else { throw failure(path) }
        defer { free(resolved) }
        let file = String(cString: resolved)
        let base = file.split(separator: "/").last ?? ""
        let dot = base.dropFirst().lastIndex(of: ".") ?? file.endIndex
        var status = stat()
        let names = (1...).lazy.map { "\(file[..<dot]).\($0)\(file[dot...])" }
        guard let unused = names.first(where: { lstat($0, &status) != 0 }), rename(file, unused) == 0 else {
            throw failure(path)
        }
        Terminal.complain("the earlier \(path) is now \(unused)")
    }
}
