/// The escape sequences for colours. They are empty if ``hasColour`` is false.
package struct Terminal {
    package let hasColour: Bool

    package init(hasColour: Bool) { self.hasColour = hasColour }

    package enum Style {
        case plain, dim, capability, message, error
    }

    package func begin(_ style: Style) -> StaticString {
        guard hasColour else { return "" }
        switch style {
        case .plain: return ""
        case .dim: return "\u{1B}[2m"
        case .capability: return "\u{1B}[36m"
        case .message: return "\u{1B}[1m"
        case .error: return "\u{1B}[31m"
        }
    }

    package func end(_ style: Style) -> StaticString { hasColour && style != .plain ? "\u{1B}[0m" : "" }
}
