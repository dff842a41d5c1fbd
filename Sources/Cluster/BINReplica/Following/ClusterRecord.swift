public import BINMessages
import BINWire

/// One item of the state that servers share.
public enum ClusterRecord: Hashable, Sendable, Identifiable {
    case contact(Contact)
    /// An answered call.
    indirect case dialog(Dialog)
    case profile(ProfileRecord)
    case pipe(PipeRecord)

    public enum Kind: String, Hashable, Codable, Sendable, CaseIterable {
        case contact, dialog, profile, pipe
    }

    /// The identity of a record. It is the same on every node, and in every run of a program.
    public struct ID: Hashable, Codable, Sendable {
        public let kind: Kind
        /// Table, AoR, URI and Call-ID of a contact; Call-ID, number and To tag of a dialog; name and value of a counter.
        public let parts: [String]

        /// Compares records by their bytes, as servers do. Strings can be equal although their bytes differ.
        public static func == (left: ID, right: ID) -> Bool {
            guard left.kind == right.kind, left.parts == right.parts else { return false }
            return left.parts.elementsEqual(right.parts) { $0.utf8.elementsEqual($1.utf8) }
        }
    }

    public var kind: Kind {
        switch self {
        case .contact: .contact
        case .dialog: .dialog
        case .profile: .profile
        case .pipe: .pipe
        }
    }

    public var id: ID {
        let parts: [String] =
            switch self {
            case .contact(let contact): [contact.aor.domain, contact.aor.name, contact.uri, contact.callID]
            case .dialog(let dialog): [dialog.callID, "\(UInt32(bitPattern: dialog.state.hashID))", dialog.toTag]
            case .profile(let count): [count.profile, count.value ?? ""]
            case .pipe(let pipe): [pipe.name]
            }
        return ID(kind: kind, parts: parts)
    }

    /// The approximate memory of the record, in bytes.
    var size: Int {
        switch self {
        case .contact(let contact): 300 + contact.texts.count
        case .dialog(let dialog): 300 + dialog.size
        case .profile(let count): 400 + count.profile.utf8.count + (count.value?.utf8.count ?? 0)
        case .pipe(let pipe): 400 + pipe.name.utf8.count
        }
    }
}

extension MessageKind {
    /// The kind of records that the message changes; nil if it changes none.
    package var recordKind: ClusterRecord.Kind? {
        switch self {
        case .aorInsert, .aorDelete, .contactInsert, .contactUpdate, .contactDelete, .contactSyncChunk: .contact
        case .dialogCreated, .dialogUpdated, .dialogDeleted, .dialogCSeqUpdate, .dialogValue, .dialogSyncChunk: .dialog
        case .profileCounters: .profile
        case .pipeCounters, .pipeAggregateEdge, .pipeAggregateCore: .pipe
        default: nil
        }
    }
}

extension ClusterRecord.Kind {
    package init?(capability: String) {
        guard let kind = Self.allCases.first(where: { $0.capability == capability }) else { return nil }
        self = kind
    }

    package init?(capability: RawSpan) {
        for kind in Self.allCases where kind.capability.withBytes({ $0.isEqual(capability) }) {
            self = kind
            return
        }
        return nil
    }

    /// Returns the name of the capability in a release. Before 2.4, dialogs and profiles have the same one.
    package func capability(in release: Release) -> String {
        release >= Release(2, 4, 0) ? capability : self == .contact ? "ul" : self == .pipe ? "ratelimit" : "dialog"
    }

    package var capability: String {
        subject?.capability ?? (self == .profile ? CapabilityName.profiles : CapabilityName.pipes)
    }

    /// The sync that has all records of this kind; nil for counters, which nodes repeat instead.
    package var subject: ReplicaChunks.Subject? { self == .contact ? .contacts : self == .dialog ? .dialogs : nil }
}

extension ClusterRecord: Codable {
    private enum CodingKeys: CodingKey {
        case contact, dialog, profile, pipe
    }

    public init(from decoder: any Swift.Decoder) throws {
        let values = try decoder.container(keyedBy: CodingKeys.self)
        switch values.allKeys.first {
        case .contact, nil: self = .contact(try values.decode(Contact.self, forKey: .contact))
        case .dialog: self = .dialog(try values.decode(Dialog.self, forKey: .dialog))
        case .profile: self = .profile(try values.decode(ProfileRecord.self, forKey: .profile))
        case .pipe: self = .pipe(try values.decode(PipeRecord.self, forKey: .pipe))
        }
    }

    public func encode(to encoder: any Swift.Encoder) throws {
        var values = encoder.container(keyedBy: CodingKeys.self)
        switch self {
        case .contact(let contact): try values.encode(contact, forKey: .contact)
        case .dialog(let dialog): try values.encode(dialog, forKey: .dialog)
        case .profile(let count): try values.encode(count, forKey: .profile)
        case .pipe(let pipe): try values.encode(pipe, forKey: .pipe)
        }
    }
}
