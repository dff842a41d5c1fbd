import ManagementProtocol

extension Provisioning {
    /// A phrase that names a password in these settings; nil if they have none.
    var secret: String? {
        if let mirror, mirror.contains(/:\/\/.*@|password=/) { return "the password of 'mirror'" }
        if management.contains(where: \.hasPassword) { return "the password of 'mi'" }
        guard let command = notify?.command else { return nil }
        if command.contains(/:\/\/\S*@|\s(-u|--user)[\s=]*\S+:[^\s$]|(?i:(bearer|basic)\s+[^\s$])/) {
            return "the password in 'notify'"
        }
        // The path of a webhook works as its password.
        return command.contains(/https?:\/\/(?!127\.|localhost\b)[^\s\/]+\/\S/) ? "the URL in 'notify'" : nil
    }
}

extension ManagementAddress {
    var hasPassword: Bool { if case .http(let web) = self { web.password != nil } else { false } }
}
