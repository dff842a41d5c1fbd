import BINMessages
import BINReplica
import Testing

@Suite struct ReplicaSurveyTests {
    @Test(arguments: [1, 7, 1000]) func `a survey in steps finds one socket among many`(step: Int) throws {
        var copy = ExactCopy(release: .newest)
        for number in 0..<100 {
            var contact = Contact(AddressOfRecord("user\(number)"), uri: "sip:\(number)", expires: number == 3 ? 10 : 0)
            contact.socket = [3: "udp:expired", 60: "tcp:192.0.2.1:5060"][number] ?? "udp:phones"
            copy.insert(.contact(contact))
        }
        var survey = ReplicaSurvey()
        let results = (0..<200).map { _ in survey.advance(in: copy.replica, by: step, at: 20)?.sockets }
        let first = try #require(results.firstIndex { $0 != nil })
        // The survey skips the expired phone.
        #expect(first == (99 - 1) / step)
        #expect(results.allSatisfy { $0.map { Set($0.uses.keys) == ["udp:phones", "tcp:192.0.2.1:5060"] } ?? true })
    }
}
