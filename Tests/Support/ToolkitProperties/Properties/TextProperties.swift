import BINMessages
import BINWire

extension FuzzProperty {
    /// Dialog variables and profiles that are read and written again have the same bytes.
    static let dialogText = FuzzProperty(
        "dialog-text", largestInput: 1024, inputs: PlainInputs(examples: TextExamples.dialogTexts)
    ) { input throws(Violation) in
        var reader = InputReader(input)
        let form: DialogText.Form = reader.byte() & 1 == 0 ? .untyped : .typed
        let text = reader.rest
        let kept = DialogText.records(keepingUnreadable: text, form)
        try require(DialogText.write(kept, form) == text.array, "a part that cannot be read has changed")
        guard let records = DialogText.records(text, form) else { return }
        try require(DialogText.write(records, form) == text.array, "it has other bytes when written again")
        for record in records {
            let (name, suffix) = DialogProfile.split(record.name)
            try require(name + Array(suffix.utf8) == record.name, "the suffix was lost")
        }
    }

    /// Key-values are read or refused, and each value is found by its key.
    static let keyValues = FuzzProperty(
        "key-values", largestInput: 1024, inputs: PlainInputs(examples: TextExamples.keyValues)
    ) { input throws(Violation) in
        let received = KeyValues(received: input)
        try require(received.isReadable == KeyValues.isReadable(input), "the checks disagree on whether it is readable")
        try require(received.isReadable || received.text.wireBytes == input.array, "an unreadable text has changed")
        guard let values = KeyValues(input) else { return }
        for entry in values.entries { try require(values[entry.key] != nil, "\(entry.key) is there and is not found") }
        try require(values == KeyValues(input), "it differs when read a second time")
    }
}

private enum TextExamples {
    static let dialogTexts: [[UInt8]] =
        [Meaning.untypedVariables, .untypedProfiles].flatMap { FillValues.examples($0) }.map { [0] + Array($0.utf8) }
        + [Meaning.typedVariables, .typedProfiles].flatMap { FillValues.examples($0) }.map { [1] + Array($0.utf8) }

    static let keyValues: [[UInt8]] =
        (FillValues.examples(.keyValues) + [
            "{\"a\":\"\\u00e4\\ud83d\\ude00\\n\",\"b\":-2147483648}", "{}", "{\"_urec_kvs\":\"{\\\"k\\\":1}\"}",
        ]).map { Array($0.utf8) }
}
