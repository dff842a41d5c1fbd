extension RootCommand {
    /// The version of this package. It stands only here: the wheel and the library for C read this line, and packages and
    /// manual pages ask `opensips-bin --version`.
    static let version = "2.0.0-dev"
}
