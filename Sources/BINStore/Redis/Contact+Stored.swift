#if Redis
    import BINMessages
    import BINText
    import BINWire

    extension Contact {
        /// Parses the JSON object that a mirror stored, by composing a packet from it and decoding that packet.
        init?(stored json: String, using composer: PacketComposer) {
            guard let object = try? JSONParser.parse(Array(json.utf8)), case .object(let fields) = object else {
                return nil
            }
            // Branch flags (`cflags`) are a number up to OpenSIPS 3.5, and a list of names since 3.6.
            let isOld = object["cflags"]?.integer != nil
            let layout: ContactLayout = isOld ? .j : .k
            let routing = ["cluster", "source", "destination"].map { (name: $0, value: JSONValue.number("1")) }
            let packet = JSONValue.object([
                ("capability", .string(CapabilityName.contacts)), ("type", .number("3")),
                ("version", .number("\(layout.version ?? 1)")),
                ("fields", .object(fields + [("matchMode", .number("-1"))])), ("routing", .object(routing)),
            ])
            var consumer = ReplicationConsumer(release: isOld ? Release(3, 4, 18) : Release(4, 0, 1))
            guard let bytes = try? composer.compose(packet).bytes,
                let header = try? PacketHeader(datagram: bytes.span.bytes, framing: .v2_3),
                case .contactInserted(let contact)? = try? consumer.events(of: bytes.span.bytes, header).first?.change
            else { return nil }
            self = contact
        }
    }
#endif
