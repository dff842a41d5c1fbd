extension RootCommand {
    /// The version of this package. It stands only here: file names, packages and manual pages take it from
    /// `opensips-bin --version`.
    static let version = "0.1.0-dev"
}
