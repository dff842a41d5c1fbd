import BINAnalysis
import BINCapture
import BINMessages
import BINReplica
import BINWire
import Testing

@Suite struct SurveyTests {
    private func contact(_ user: String, table: String = "location", cseq: Int32 = 1, expires: UInt64 = 500)
        -> ClusterRecord
    {
        var contact = Contact(AddressOfRecord(user, domain: table), uri: "sip:\(user)", expires: expires)
        contact.cseq = cseq
        return .contact(contact)
    }

    private func dialog(_ callID: String, number: Int32, toTag: String = "b", state: Int32 = 4) -> ClusterRecord {
        var (fields, texts) = (DialogState(), TextArena())
        (fields.callID, fields.fromTag, fields.toTag) = (texts.add(callID), texts.add("a"), texts.add(toTag))
        (fields.hashID, fields.state) = (number, state)
        return .dialog(Dialog(fields, texts: texts.bytes, sender: 0, bucket: 0))
    }

    private func data(_ nodes: [ClusterRecord]..., release: Release = .newest, at second: Int64 = 100) -> ClusterData {
        let parts = nodes.enumerated().map { index, records in
            var copy = ExactCopy(release: release)
            for record in records { copy.insert(record) }
            return ClusterData.Node(
                id: Int32(index + 1), name: "", contacts: copy.replica.contacts, dialogs: copy.replica.dialogs)
        }
        return ClusterData(parts, at: CaptureTime(nanosecondsSinceEpoch: second * 1_000_000_000))
    }

    @Test func `a phone with thousands of contacts is kept whole`() {
        var copy = ExactCopy(release: .newest)
        for number in 0..<2000 {
            copy.insert(.contact(Contact(AddressOfRecord("alice"), uri: "sip:\(number)", expires: 0)))
        }
        #expect(copy.loss == nil && copy.replica.contacts.count == 2000)
    }

    @Test func `only differences that last are reported`() {
        let first = data(
            [
                contact("lost"), contact("new"), contact("busy", cseq: 2), contact("old", expires: 50),
                contact("near", expires: 502),
            ],
            [contact("busy"), contact("near")])
        var survey = Survey(of: .contact, in: first, comparing: ContactComparison.Field.allCases, tolerance: 3)
        #expect(Set(survey.differences.map(\.name)) == ["lost", "new", "busy"] && survey.counts == [5, 2])
        survey.confirm(
            with: data(
                [contact("lost"), contact("new"), contact("busy", cseq: 3), contact("newer")],
                [contact("new"), contact("busy", cseq: 2)],
                at: 101))
        #expect(
            survey.differences.map { $0.versions.map { $0?.id } } == [[contact("lost").id, nil]] && survey.changed == 2)
    }

    @Test func `the same phone in another table is another contact`() {
        let survey = Survey(of: .contact, in: data([contact("a"), contact("a", table: "other")], [contact("a")]))
        #expect(survey.differences.map(\.record.id) == [contact("a", table: "other").id])
    }

    @Test func `two dialogs with one Call-ID are two in lists and comparisons`() {
        // A spiral has the same tags, and a fork another To tag.
        let all = [dialog("c", number: 1), dialog("c", number: 2), dialog("c", number: 3, toTag: "x")]
        let data = data(all, [all[1]], all.reversed())
        #expect(data.dialogCopies().map { $0.map(\.node) } == [[0, 2], [0, 1, 2], [0, 2]])
        let page = data.dialogs(containing: "c", after: nil, limit: 2)
        let rest = data.dialogs(containing: "c", after: page.next, limit: 2)
        #expect((page.elements + rest.elements).map(\.missing) == [[2], [], [2]] && rest.next == nil)
        let outliers = Survey(of: .dialog, in: data).outliers(at: data.time)
        #expect(outliers.map(\.node) == [2] && outliers.first?.missing == ["c"] && outliers.first?.count == 1)
    }

    @Test func `calls that are not answered, and the numbers of old releases, are no difference`() {
        #expect(Survey(of: .dialog, in: data([dialog("c", number: 1, state: 2)], [])).differences.isEmpty)
        let (one, other) = ([dialog("c", number: 1)], [dialog("c", number: 7)])
        #expect(Survey(of: .dialog, in: data(one, other, release: Release(3, 1, 0))).differences.isEmpty)
        #expect(Survey(of: .dialog, in: data(one, other)).differences.count == 2)
    }
}
