package import BINAnalysis
package import BINCapture
import BINMember
package import BINMessages
package import BINReplica
package import BINWire
package import ManagementProtocol

// The evidence that the agents of other hosts pass on. It counts as that of a management interface.

extension ClusterDoctor {
    package func note(_ listing: ClusterListing, release: Release?, of node: Int32) {
        var report = ServerReport(of: id, listing)
        report.release = release
        // Agents do not pass this on.
        report.hasTable = nil
        evidence.state.act { $0.observer.note(report, of: node) }
    }

    /// - Parameter peers: the nodes to which the packets of the server are shown to get through.
    package func note(_ examination: ServerExamination?, reached peers: Set<Int32>, of node: Int32) {
        evidence.state.act { state in
            state.observer.note(reached: peers, from: node)
            if let examination { state.observer.note(examination, of: node, at: .now) }
        }
    }

    /// - Parameter addresses: nil if that agent cannot tell which addresses its host has.
    package func note(addresses: [IPAddress: AddressState]?, of node: Int32) {
        evidence.state.act { $0.observer.note(addresses: addresses, of: node) }
    }

    package func note(_ survey: ReplicaSurvey.Result, of node: Int32) {
        evidence.state.act {
            $0.observer.note(survey.sockets)
            $0.observer.note(survey.unusual)
            $0.observer.note(survey.connected, of: node)
        }
    }

    package func note(drains: [Int32: [ClosedRange<CaptureTime>]]) {
        evidence.state.act { $0.observer.note(drains: drains) }
    }

    package func note(movedTags: [String: IPAddress?]) { evidence.state.act { $0.observer.note(movedTags: movedTags) } }

    /// Replaces the nodes whose records of a kind are compared with those of another one.
    package func note(compared nodes: Set<Int32>, _ kind: ClusterRecord.Kind) {
        evidence.state.act { $0.observer.note(compared: nodes, in: kind.capability) }
    }

    package func noteSilence(of node: Int32, reason: String) {
        evidence.state.act { $0.observer.noteSilence(of: node, reason: reason, at: .now) }
    }

    package func forget(_ node: Int32) { evidence.state.act { $0.observer.forgetServer(node) } }

    /// Notes that a node is a member of this toolkit. Nothing else tells it from a dead server while it does not run.
    package func ignoreGuest(_ node: Int32) { evidence.state.act { _ = $0.observer.namedGuests.insert(node) } }

    /// Replaces the dialogs whose sockets are checked. They must come from a sync.
    package func note(dialogsOf data: ClusterData) { evidence.state.act { $0.observer.note([], dialogsOf: data) } }

    package func note(isHealed: Bool) { evidence.state.act { $0.observer.isHealed = isHealed } }

    /// Replaces the results of the agents' comparisons.
    package func note(lasting differences: [LiveObservations.DataDifference]) {
        evidence.state.act { $0.observer.lastingDifferences = differences }
    }
}
