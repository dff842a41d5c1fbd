import BINCapture
import BINManagement
import BINMember
import BINServices
import BINSources
import Scheduling

/// Reports the capture as a failing duty. The source opens it again each second, as it does for all commands.
///
/// An agent without libpcap or the right to capture, or with encrypted traffic, is set up that way, and says what it cannot check.
struct CaptureWatch: SourceObserver {
    private let failing: FailingDuties
    private let failedAt = SharedValue<TimePoint?>(nil)

    private static let key = FailingDuties.Key(name: .capture)

    init(_ failing: FailingDuties) { self.failing = failing }

    var interests: Interests { .health }

    func note(_ event: SourceEvent) {
        switch event {
        case .noTraffic(.failed(.libpcapMissing), _): break
        case .noTraffic(.failed(let error), _):
            failedAt.act { $0 = .now }
            failing.note("\(error)", of: Self.key)
        case .tick:
            guard let last = failedAt.act({ $0 }), .now - last > .seconds(3) else { return }
            failing.noteWorking(Self.key)
        default: break
        }
    }
}
