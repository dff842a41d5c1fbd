import BINMessages
import BINWire
import TestSupport
import Testing

/// Returns a packet that announces a confirmed call.
func confirmedDialog(_ number: Int32, _ profiles: String = "") throws -> [UInt8] {
    var texts = Arena()
    var created = DialogCreated()
    created.content.callID = texts.text("dialog-\(number)")
    created.content.fromTag = texts.text("from")
    created.content.toTag = texts.text("to")
    created.content.hashID = number
    created.content.state = 4
    created.content.profiles = texts.text(profiles)
    created.content.timeout = 2_000_000_000
    let layout = try #require(DialogLayout.allCases.first { $0.releases.contains(Release(4, 0, 1)) })
    return try packet(created, in: layout, from: texts.bytes)
}
