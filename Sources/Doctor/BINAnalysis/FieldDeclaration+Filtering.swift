import BINMessages

extension FieldDeclaration {
    /// Whether a filter can match the field only with digits.
    var isOnlyNumber: Bool {
        switch shape {
        case .integer, .value32, .value64, .count, .integers:
            form == .plain && cases.isEmpty && meaning.flagNames == nil && meaning != .boolean
        default: false
        }
    }

    /// Whether the field has no order. Other texts, such as the value of a variable, can hold a number.
    var isNeverNumber: Bool { form == .uuid || [.uri, .socket, .keyValues, .flagNames].contains(meaning) }
}
