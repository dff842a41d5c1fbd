import BINManagement
import BINTransport
import BINWire
import LibC
import Logging
import ManagementProtocol
import NIOPosix
import Scheduling

/// Registers trunks by switching them off and on, for which the server has no single command (MI-20).
///
/// The server stores each switch in its table. So a file lists the trunks that may be off, until all are on again.
struct TrunkSwitcher: Sendable {
    private let client: ManagementClient
    private let file: String?
    private let logger: Logger
    private var mayBeOff: [Trunk.Name] = []

    private static let timeout = Duration.seconds(5)

    /// Takes over the trunks that an earlier process has left.
    init(_ client: ManagementClient, file: String?, logger: Logger) async {
        (self.client, self.file, self.logger) = (client, file, logger)
        guard let file,
            let bytes = try? await NIOThreadPool.singleton.offload({ try WholeFile(file).contents(upTo: 16 << 20) })
        else { return }
        guard let names = Trunk.Name.list(in: bytes) else {
            logger.error("cannot read \(file): it is damaged, or of a later version")
            return
        }
        mayBeOff = names
    }

    /// - Parameter isOwner: whether the server still has the tag.
    mutating func perform(_ actions: [TrunkWatch.Action], while isOwner: @Sendable () async -> Bool) async {
        for case .reload(let trunk) in actions { try? await client.change(trunk, .reload, within: Self.timeout) }
        let trunks = actions.compactMap { if case .register(let trunk) = $0 { trunk } else { nil } }
        guard !trunks.isEmpty else { return }
        await store(mayBeOff + trunks)
        for trunk in trunks where !Task.isCancelled {
            guard await isOwner() else { break }
            // This task is unstructured, so that it switches the trunk on during a shutdown, too.
            let isOn = await Task(executorPreference: Current.executor) { [client] in
                try? await client.change(trunk, .disable, within: Self.timeout)
                return (try? await client.change(trunk, .enable, within: Self.timeout)) != nil
            }.value
            guard !isOn else { continue }
            logger.warning("the trunk \(trunk.aor.printable) may be switched off until the server answers again")
            mayBeOff.append(trunk)
            break
        }
        await store(mayBeOff)
    }

    /// Switches on the trunks that may have stayed off.
    mutating func finish() async {
        guard !mayBeOff.isEmpty else { return }
        while let trunk = mayBeOff.last {
            guard (try? await client.change(trunk, .enable, within: Self.timeout)) != nil else { return }
            mayBeOff.removeLast()
        }
        await store([])
    }

    private func store(_ trunks: [Trunk.Name]) async {
        guard let file else { return }
        let failure = await Task(executorPreference: Current.executor) {
            try await NIOThreadPool.singleton.offload {
                guard !trunks.isEmpty else { return _ = unlink(file) }
                WholeFile(file).createFolders()
                try WholeFile(file).replace(with: Trunk.Name.text(of: trunks), mode: 0o600)
            }
        }.result
        if case .failure(let error) = failure { logger.error("cannot write \(file): \(error)") }
    }
}
