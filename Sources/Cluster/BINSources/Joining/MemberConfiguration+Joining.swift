package import BINCluster
import LibC

extension MemberConfiguration {
    /// Whether the environment lets a node come up without evidence that this is harmless.
    package static var environmentAllowsDialogSync: Bool {
        environmentVariable("OPENSIPS_BIN_ALLOW_DIALOG_SYNC") == "true"
    }

    /// Lets the member come up only if that is harmless (GU-16).
    ///
    /// If the surveys leave that open, the member itself finds out whether any server shares dialogs (GU-17).
    /// - Parameters:
    ///   - surveys: are asked in this order, until one decides.
    ///   - consent: the option with which the user joins in any case.
    package mutating func requireHarmlessJoin(by surveys: [@Sendable () async -> JoinSurvey?], unless consent: String)
        async throws(JoinRefusal)
    {
        var doubt = "neither an agent nor a management interface of this cluster has answered"
        for survey in surveys {
            switch await survey()?.verdict(for: self) {
            case nil: continue
            case .harmless?: return
            case .unknown(let server, let reason)?: doubt = "node \(server): \(reason)"
            case let verdict?: if let refusal = JoinRefusal(verdict, unless: consent) { throw refusal }
            }
        }
        joinCondition = JoinCondition(doubt: doubt, consent: consent)
    }
}
