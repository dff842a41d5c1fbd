import BINMessages
import BINWire

extension ConformanceCase {
    static var tagCases: [ConformanceCase] {
        [
            ConformanceCase(
                .tags, 1, ["CL-63"], sent: "the complete join of a node, while a tag is active on the target",
                expected: "SHTAG_ACTIVE for the tag"
            ) { conversation in
                try conversation.requireSharingTags()
                guard let tag = conversation.target.activeTag else {
                    throw SkippedCase("the tag of --active-tag is not active on the target")
                }
                try conversation.requireNewNodes()
                return try await conversation.withNewNode { node in
                    try await conversation.join(node)
                    let routing = try await node.log.first(within: node.target.promptness) { packet in
                        packet.message(SharingTagActive.self).map { packet.text($0.tag) } == tag ? packet.routing : nil
                    }
                    guard let routing else { return .failed("no SHTAG_ACTIVE for \(tag) in time") }
                    return .check(
                        routing.source == conversation.targetNode && routing.destination == node.id,
                        "SHTAG_ACTIVE for \(tag) from node \(routing.source) to node \(routing.destination)")
                }
            },
            ConformanceCase(
                .tags, 2, ["CL-64"], sent: "SHTAG_ACTIVE of a member for an unknown tag",
                expected: "the target sends no SHTAG_ACTIVE for the tag"
            ) { conversation in
                try conversation.requireSharingTags()
                try conversation.requireSecondNode()
                let own = conversation.targetNode
                let packet = try conversation.first.make { try $0.tagActive("conformance", to: own) }
                let seen = try await conversation.reactions(to: packet)
                let isSent = (seen.first + seen.second).contains { packet in
                    packet.message(SharingTagActive.self).map { packet.text($0.tag) } == "conformance"
                }
                return .check(!isSent, isSent ? "SHTAG_ACTIVE" : "nothing")
            },
            ConformanceCase(
                .tags, 3, ["CL-36", "FR-24"], sent: "SHTAG_ACTIVE of a member for the second node",
                expected: "the second node receives the same bytes"
            ) { conversation in
                try conversation.requireSharingTags()
                return try await conversation.expectForwarding { try $0.tagActive("conformance", to: $1) }
            },
        ]
    }
}
