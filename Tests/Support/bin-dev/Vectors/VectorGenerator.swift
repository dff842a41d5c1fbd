/// Generates all vector files in `Spec/vectors`.
struct VectorGenerator {
    let files: [(path: String, text: String)]
    /// The names of messages with too few vectors; empty unless the generator has a bug.
    let poor: [String]

    /// - Parameter corpus: the path of the folder with recorded captures.
    init(corpus: String) throws {
        let captured = try CapturedVectors(directory: corpus)
        var poor: [String] = []
        var groups: [VectorGroup] = []
        for (index, subject) in VectorSubject.all.enumerated() {
            let vectors =
                subject.validVectors() + captured.vectors[index] + subject.acceptableVectors()
                + subject.invalidVectors()
            let group = subject.group(vectors)
            if vectors.count(where: { $0.result == "valid" }) < 1
                || vectors.count(where: { $0.result == "invalid" }) < 3
            {
                poor.append(group.key)
            }
            groups.append(group)
        }
        var files = [VectorFile(name: "framing.json", groups: FramingVectors.groups)]
        for group in groups {
            let name = "\(group.capability).json"
            if let place = files.firstIndex(where: { $0.name == name }) {
                files[place].groups.append(group)
            } else {
                files.append(VectorFile(name: name, groups: [group]))
            }
        }
        files.append(VectorFile(name: "ext-deflate.json", groups: [EnvelopeVectors.group]))
        if !EnvelopeVectors.isComplete { poor.append(EnvelopeVectors.group.key) }
        self.poor = poor
        self.files = files.map { ($0.name, $0.text) }
    }
}
