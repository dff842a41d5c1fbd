package import BINReplica
import Phrases

extension EnteredUser {
    /// Returns whether an address of record could be meant, although it belongs to another user.
    package func resembles(_ aor: String) -> Bool {
        let other = EnteredUser(aor).user
        return other.contains(user) || user.nearest(in: [other]) != nil
    }
}
