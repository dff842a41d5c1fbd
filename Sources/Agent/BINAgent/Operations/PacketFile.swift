import BINAnalysis
import BINMember
import BINServices
import LibC
import Scheduling

/// The file in which an agent leaves its recent packets to its next run. It is written only at a stop, which spares the disk.
struct PacketFile: Sendable {
    let files: AgentFiles

    private static let name = "packets"

    /// This blocks.
    @Sendable func read() -> EarlierPackets {
        let file = files.path(of: Self.name).map { WholeFile($0) }
        return EarlierPackets(
            file: file?.isSpecial == false ? (try? file?.contents(upTo: EarlierPackets.limit)) ?? [] : [])
    }

    /// Waits until the task is cancelled, and then writes the file.
    func keep(_ past: ConsolePast) async {
        while (try? await Task.wait(for: .seconds(3600))) != nil {}
        let history = past.history.act { $0 }
        _ = await files.write(Self.name) { file in
            let earlier = read()
            if !earlier.isForeign { try file.replace(with: earlier.file(followedBy: history), mode: 0o600) }
        }
    }
}
