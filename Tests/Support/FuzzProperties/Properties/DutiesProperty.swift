import BINFailover
import BINFormats
import BINGossip
import BINMessages
import BINWire
import ManagementProtocol

extension FuzzProperty {
    /// The small parts of an owner: a cache ends up with the wanted values, nothing passes a disk too early, a trunk is not
    /// registered again and again, and no event of a script or remark of a peer exceeds its limits.
    static let duties = FuzzProperty(
        "duties", largestInput: 400,
        inputs: JSONInputs(
            examples: [
                Array(0...90), Array("lost\t7\tvip\tit stops\n".utf8),
                Array(#"{"method":"E_SHARED_STATE","params":{"key":"a","value":"b","lifetime":9}}"#.utf8),
            ])
    ) { input throws(Violation) in
        let bytes = input.array
        if let write = try? ScriptWrite(datagram: bytes) {
            try require((1...ScriptWrite.longest.key).contains(write.key.utf8.count), "a key exceeds its limits")
        }
        let remarks = TagRemarks(value: bytes).value
        try require(TagRemarks(value: remarks).value == remarks, "remarks changed when they were repeated")
        if let names = Trunk.Name.list(in: Array("opensips-bin failover trunks 1\n".utf8) + bytes) {
            try require(Trunk.Name.list(in: Trunk.Name.text(of: names)) == names, "trunks changed in their file")
        }
        try feedCache(bytes)
        try passGate(bytes)
        try watchTrunk(bytes)
    }

    private static func moment(_ seconds: Int64) -> Instant {
        Instant(nanoseconds: seconds * 1_000_000_000, unixSeconds: 0)
    }

    private static func feedCache(_ bytes: [UInt8]) throws(Violation) {
        var (feed, seconds) = (CacheFeed(lifetime: 15), Int64(0))
        var (wanted, cache) = ([[UInt8]: [UInt8]](), [[UInt8]: [UInt8]]())
        func send(fails: Bool) -> Bool {
            guard let command = feed.nextChange(at: moment(seconds)) ?? feed.nextRepetition(at: moment(seconds)) else {
                return false
            }
            switch command {
            case _ where fails: feed.failed(command)
            case .store(let key, let value, _): cache[key] = value
            case .remove(let key): cache[key] = nil
            }
            return true
        }
        for byte in bytes {
            let key = [byte >> 6]
            switch byte & 7 {
            case 0...2:
                wanted[key] = byte & 7 == 0 ? nil : [byte]
                feed.set(key, to: wanted[key].map { CacheFeed.Value($0) })
            case 3...5: _ = send(fails: byte & 7 == 5)
            case 6: seconds += Int64(byte >> 4)
            default:
                cache = [:]
                feed.restore(at: moment(seconds))
            }
        }
        for _ in 0..<8 { _ = send(fails: false) }
        try require(!send(fails: false) && cache == wanted, "the cache differs from the wanted values")
    }

    private static func passGate(_ bytes: [UInt8]) throws(Violation) {
        var (gate, latest, writing, written, need) = (StoreGate<Int>(), 0, 0, 0, [0, 0])
        for byte in bytes + [2, 3, 2, 3] {
            let (side, flag) = (Int(byte >> 7), WireName(bytes: [byte >> 7]))
            switch byte & 3 {
            case 0:
                gate.noteChange()
                gate.bind(flag)
                (latest, need[side]) = (latest + 1, latest + 1)
            case 1:
                try require(gate.holds(flag) == (need[side] > written), "an item passes too early, or waits in vain")
                if gate.holds(flag) { gate.hold(need[side], about: flag) }
            case 2: if gate.beginWrite() { writing = latest }
            default:
                written = writing
                try require(gate.endWrite().allSatisfy { $0 <= written }, "an item passes too early")
            }
        }
        try require(gate.count == 0, "an item waits for ever")
    }

    private static func watchTrunk(_ bytes: [UInt8]) throws(Violation) {
        let states = ["NOT_REGISTERED", "REGISTERING", "REGISTERED", "WRONG_CREDENTIALS"]
        var (watch, seconds, registered, reloads) = (TrunkWatch(), Int64(0), Int64(-100), 0)
        for byte in bytes {
            seconds += Int64(byte >> 4)
            let item: JSONValue = ["shtag": "a", "cluster_id": 1, "state": .string(states[Int(byte & 3)] + "_STATE")]
            for action in watch.read([Trunk(item)].compactMap(\.self), ignoresTags: false, at: moment(seconds)) {
                guard case .register = action else {
                    reloads += 1
                    continue
                }
                try require(seconds - exchange(&registered, with: seconds) >= 15, "a trunk is registered too often")
            }
        }
        try require(reloads < 2, "a failed trunk is tried again and again")
    }
}
