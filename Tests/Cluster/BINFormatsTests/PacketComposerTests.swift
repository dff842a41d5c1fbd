import BINCapture
import BINFormats
import BINWire
import Foundation
import TestSupport
import Testing

@Suite struct PacketComposerTests {
    @Test func `if several layouts are possible, the one with all given fields is used`() throws {
        let line = """
            {"capability":"b2be-entities-repl","type":4,"version":1,"layout":"B2B-A|B2B-C|B2B-B|B2B-D","fields":{"entityType":1,\
            "tag0":"t","tag1":"","callid":"","ruri":"","fromUri":"","fromDname":"","toUri":"","toDname":"","routeSet0":"",\
            "routeSet1":"","sendSock":"","logicKey":"","modName":"b2b_logic","state":4,"cseq0":1,"cseq1":2,"lastMethod":3,\
            "lastReplyCode":200,"lastInviteCseq":1,"contact0":"","contact1":"","legTag":"","tail":{"tupleInfo":2,"state":30958,\
            "nextScenarioState":6758,"lifetime":14114,"valuesCount":0,"values":[]}}}
            """
        let composed = try PacketComposer().compose(try JSONParser.parse(Array(line.utf8)))
        // The end of the packet: kind of tuple, state, next state, lifetime, number of values.
        #expect(composed.bytes.suffix(20) == bytes("02000000 ee780000 661a0000 22370000 00000000")[...])
    }

    @Test func `key-values get the escapes that servers write`() throws {
        let line = #"""
            {"capability":"usrloc-contact-repl","type":4,"version":5,"layout":"U-K","fields":{"domain":"","aor":"a","contact":"sip:a@b",\#
            "callid":"c","userAgent":"","path":"","attr":"","received":"","instance":"","expires":1,"q":-1,"sock":"","cseq":2,\#
            "flags":[],"cflags":[],"methods":["ALL"],"lastModified":1,"kv":{"k":"\u0008\u009b"},"contactId":1,"matchMode":-1},\#
            "routing":{"cluster":1,"source":1,"destination":2}}
            """#
        let composed = try PacketComposer().compose(try JSONParser.parse(Array(line.utf8)))
        #expect(composed.bytes.firstRange(of: Array("{\"k\":\"\\b\u{9B}\"}".utf8)) != nil)
    }

    @Test func `a sync without chunks may have a capability that is not text`() throws {
        let line = """
            {"capability":"clusterer-extra","type":10,"version":1,"layout":"CL-B v1","fields":{"capability":{"hex":"e2d194fb"},\
            "chunks":[]},"routing":{"cluster":2,"source":3,"destination":2}}
            """
        let composed = try PacketComposer().compose(try JSONParser.parse(Array(line.utf8)))
        #expect(
            composed.bytes
                == bytes(
                    """
                    5034434b 31000000 0100 0f00 636c757374657265722d6578747261 0a000000
                    0400 e2d194fb 02000000 03000000 02000000
                    """))
    }

    @Test func `a sync with only empty chunks may have a capability that is not text`() throws {
        let line = """
            {"capability":"clusterer-extra","type":10,"version":1,"layout":"CL-B v1","fields":{"capability":{"hex":"e2d194fb"},\
            "chunks":[{}]},"routing":{"cluster":2,"source":3,"destination":2}}
            """
        let composed = try PacketComposer().compose(try JSONParser.parse(Array(line.utf8)))
        #expect(
            composed.bytes
                == bytes(
                    """
                    5034434b 35000000 0100 0f00 636c757374657265722d6578747261 0a000000
                    0400 e2d194fb b54a0506 02000000 03000000 02000000
                    """))
    }

    @Test func `an empty chunk without a size stays empty`() throws {
        let line = """
            {"capability":"clusterer-extra","type":10,"version":1,"layout":"CL-B v1/D-E|D-F|D-G",\
            "fields":{"capability":"dialog-dlg-repl","chunks":[{}]}}
            """
        let composed = try PacketComposer().compose(try JSONParser.parse(Array(line.utf8)))
        #expect(
            composed.bytes
                == bytes(
                    """
                    5034434b 34000000 0100 0f00 636c757374657265722d6578747261 0a000000
                    0f00 6469616c6f672d646c672d7265706c b54a0506
                    """))
    }

    @Test func `the number of copies in a relay context is that of the list`() throws {
        let fields = """
            {"relay":"rtpengine","ctxState":["engaged"],"branch":1,"sessState":["disabled"],"set":2,"node":"n","\
            callerLeg":{"index":3,"state":["disabled"],"tag":"t","flagSelf":"f","flagPeer":"f","flagIp":"f","fla\
            gType":"f","flagIface":"f","flagBody":"f","flagDelete":"f"},"calleeLeg":{"index":4,"state":["disable\
            d"],"tag":"t","flagSelf":"f","flagPeer":"f","flagIp":"f","flagType":"f","flagIface":"f","flagBody":"\
            f","flagDelete":"f"},"copiesCount":1,"copies":[{"id":"i","toTag":"t"}],"callid":"c","fromTag":"f","t\
            oTag":"t","flags":"f","delete":"d"}
            """
        let line = #"{"capability":"rtp_relay_ctx","type":0,"version":4,"fields":"# + fields + "}"
        let composed = try PacketComposer().compose(try JSONParser.parse(Array(line.utf8)))
        let expected = """
            5034434b9400000004000d007274705f72656c61795f637478000000000900727470656e67696e6501000000010000000100
            00000200000001006e0300000001000000010074010066010066010066010066010066010066010066040000000100000001
            007401006601006601006601006601006601006601006601000000010069010074010063010066010074010066010064
            """
        #expect(composed.bytes == bytes(expected))
    }
}
