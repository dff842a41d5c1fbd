package import BINMessages
import BINWire

/// The capabilities by which a member says that it is not a server (Spec/extensions/guest.md).
package enum GuestMark {
    package static let contacts = WireName(CapabilityName.contacts)
    /// The member serves contacts. The state tells whether it has them all.
    package static let standby = WireName("ext-standby")
    /// The member has no contacts. It announces them only to withdraw an earlier announcement of its id.
    package static let observer = WireName("ext-observer")
    /// The member has the capabilities of a server, but deletes no calls when a node comes up.
    package static let standIn = WireName("ext-stand-in")

    /// Returns whether a capability marks a guest.
    static func isMark(_ name: WireName) -> Bool { name == standby || name == observer }

    /// Returns the capabilities that a node has in effect, without the marks.
    package static func resolved(_ announced: [AnnouncedCapability]) -> [AnnouncedCapability] {
        let hasContacts = announced.first { $0.name == standby }?.isSynced
        let isObserver = announced.contains { $0.name == observer }
        return announced.compactMap { capability in
            guard !isMark(capability.name), capability.name != standIn else { return nil }
            guard capability.name == contacts, !capability.isSynced else { return capability }
            if let hasContacts { return AnnouncedCapability(name: contacts, isSynced: hasContacts) }
            return isObserver ? nil : capability
        }
    }
}

extension NodeCapabilities {
    /// Returns whether the node is a guest that serves contacts (GU-2).
    package func isStandby(in packet: RawSpan) -> Bool {
        capabilities.contains { $0.capability.string(in: packet) == GuestMark.standby.description }
    }

    /// Returns whether the node shares dialogs, and has no mark of this toolkit.
    func isDialogServer(in packet: RawSpan) -> Bool {
        let names = Set(capabilities.compactMap { $0.capability.string(in: packet) })
        let marks = [GuestMark.standby, GuestMark.observer, GuestMark.standIn].map(\.description)
        return names.contains(CapabilityName.dialogs) && names.isDisjoint(with: marks)
    }

    /// Returns the capabilities that the node has in effect.
    package func resolved(in packet: RawSpan) -> [AnnouncedCapability] {
        GuestMark.resolved(
            capabilities.compactMap { state in
                guard state.capability.length <= WireName.maximumLength, let name = state.capability.string(in: packet)
                else { return nil }
                return AnnouncedCapability(name: WireName(name), isSynced: state.state == 1)
            })
    }
}
