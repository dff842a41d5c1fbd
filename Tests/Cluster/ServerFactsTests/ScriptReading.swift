import ServerFacts

/// Reads a text as the file `etc/a.cfg`, beside some others.
func read(_ text: String, others: [String: String] = [:], preprocessor: ScriptPreprocessor = .unknown) -> ServerSettings
{
    read(Array(text.utf8), others: others, preprocessor: preprocessor)
}

func read(_ bytes: [UInt8], others: [String: String] = [:], preprocessor: ScriptPreprocessor = .unknown)
    -> ServerSettings
{
    ScriptReader.settings(in: bytes, at: "etc/a.cfg", preprocessor: preprocessor) {
        (path, _) throws(ScriptReader.Unreadable) in
        guard let text = others[path] else { throw ScriptReader.Unreadable("it is missing") }
        return Array(text.utf8)
    }
}
