#if Redis
    package import BINMessages
    package import BINReplica
    package import BINFormats
    import BINWire

    extension Contact {
        /// Parses the JSON object that a mirror stored, by composing a packet from it and decoding that packet.
        package init?(stored json: String, using composer: PacketComposer) {
            guard let object = try? JSONParser.parse(Array(json.utf8)), case .object(let fields) = object else {
                return nil
            }
            // Branch flags (`cflags`) are a number up to OpenSIPS 3.5, and a list of names since 3.6.
            let isOld = object["cflags"]?.integer != nil
            let layout = ReplicationLayouts.contact(withFlagBits: isOld)
            let packet = storedPacket(
                CapabilityName.contacts, type: 3, version: layout.version, fields + [("matchMode", .number("-1"))])
            var consumer = ReplicationConsumer(release: ReplicationLayouts.release(withFlagBits: isOld))
            consumer.keepsAllBytes = true
            guard let bytes = try? composer.compose(packet).bytes,
                let header = try? PacketHeader(datagram: bytes.span.bytes, framing: .v2_3),
                case .contactInserted(let contact)? = try? consumer.events(of: bytes.span.bytes, header).first?.change
            else { return nil }
            self = contact
        }
    }

    extension Dialog {
        /// Parses the JSON object that a mirror stored, by composing a packet from it and decoding that packet.
        package init?(stored json: String, using composer: PacketComposer) {
            guard let object = try? JSONParser.parse(Array(json.utf8)), case .object(let fields) = object,
                let id = object["id"]?.bits64
            else { return nil }
            let packet = storedPacket(
                CapabilityName.dialogs, type: 1, version: DialogLayout.m.version, fields.filter { $0.name != "id" })
            guard let bytes = try? composer.compose(packet).bytes,
                let header = try? PacketHeader(datagram: bytes.span.bytes, framing: .v2_3),
                let created = try? DialogCreated(decoding: OpenedPacket(bytes.span.bytes, header), in: .m)
            else { return nil }
            self.init(created.content, texts: bytes, id: UInt64(bitPattern: id))
        }
    }

    /// Returns stored fields as the JSON of a packet.
    private func storedPacket(
        _ capability: String, type: Int, version: Int16?, _ fields: [(name: String, value: JSONValue)]
    ) -> JSONValue {
        let routing = ["cluster", "source", "destination"].map { (name: $0, value: JSONValue.number("1")) }
        return .object([
            ("capability", .string(capability)), ("type", .number("\(type)")), ("version", .number("\(version ?? 1)")),
            ("fields", .object(fields)), ("routing", .object(routing)),
        ])
    }
#endif
