import BINAnalysis
import BINReplica

/// Explains why a phone cannot be reached through some servers: returns what each node did with each packet about it.
func history(of user: String, in capture: String) throws(RecordingError) -> [String] {
    var lines: [String] = []
    let recording = try Recording([capture])
    let timeline = try recording.timeline(of: .user(user)) { entry in
        guard case .packet(let mention) = entry.event else { return }
        lines.append("\(mention.connection.source) sent \(mention.message) to \(mention.connection.destination)")
        for effect in entry.effects {
            let (action, reason) = (effect.change.action.word, effect.change.action.reason)
            lines.append("  node \(effect.node.name): \(action)" + (reason.map { ", \($0)" } ?? ""))
        }
    }
    if timeline.messages == 0 { lines.append("No packet is about \(user).") }
    return lines
}
