import BINWire

/// Finds the lines that a server refuses or ignores because of their order, or because their module is not loaded.
///
/// A server executes each line while parsing, so a line can depend only on earlier lines.
struct ScriptOrder {
    private typealias Fault = ServerSettings.Fault

    /// The largest number of comparisons of a pattern with a name.
    private var patternRoom = 2000
    /// The modules that are loaded anywhere in the file, and those that are loaded so far.
    private let modules: Set<String>
    private var loaded: Set<String> = []
    private var ownEntries: [(entry: ServerSettings.NodeInfo, above: ServerSettings)] = []
    private var ignoredEntries: [String] = []
    private var lacking: Set<String> = []
    private var faults: [Fault] = []

    init(modules: Set<String>) { self.modules = modules }

    /// Returns whether the module is new.
    mutating func load(_ module: String) -> Bool { loaded.count < 500 && loaded.insert(module).inserted }

    /// Returns the modules among `candidates` that get a parameter; nil if the pattern cannot be read.
    /// - Parameter isCertain: whether all lines above are known, and this one is not under a condition.
    mutating func receivers(of pattern: String, among candidates: [String], isCertain: Bool) -> [String]? {
        let names = ModulePattern.names(in: pattern)
        guard let named = matching(pattern, names, among: candidates) else { return nil }
        guard isCertain, named.contains(where: { !loaded.contains($0) }) else { return named }
        guard let others = matching(pattern, names, among: loaded.sorted()) else { return nil }
        // The server takes a line that matches any loaded module, and the later modules keep their defaults.
        guard others.isEmpty else { return named.filter(loaded.contains) }
        if let module = named.first(where: modules.contains) {
            note(.parameterBeforeModule, module)
        } else if let module = named.first {
            lacking.insert(module)
        }
        return named
    }

    private mutating func matching(_ pattern: String, _ names: [String]?, among candidates: [String]) -> [String]? {
        if let names { return candidates.filter(names.contains) }
        patternRoom -= candidates.count
        guard patternRoom >= 0 else { return nil }
        let results = candidates.map { ModulePattern.matches(pattern, $0) }
        return results.contains(nil) ? nil : zip(candidates, results).filter { $1 == true }.map(\.0)
    }

    /// Takes a value of `my_node_info` or `neighbor_node_info`, with the settings above it.
    mutating func noteEntry(_ text: String?, of key: String, above: ServerSettings) {
        guard above.value("clusterer.db_mode", default: "1").map({ $0 == "0" }) ?? true else {
            if !ignoredEntries.contains(key) { ignoredEntries.append(key) }
            return
        }
        guard key == ServerSettings.ownEntries, ownEntries.count < 8,
            let entry = text.flatMap(ServerSettings.NodeInfo.init)
        else { return }
        if entry.node == nil, above.node == nil, above.value("clusterer.my_node_id") == "" { note(.entryBeforeID, "") }
        ownEntries.append((entry, above))
    }

    private mutating func note(_ kind: Fault.Kind, _ subject: String) {
        let fault = Fault(kind: kind, subject: subject)
        if !faults.contains(fault) { faults.append(fault) }
    }

    /// Returns the faults, after the last line.
    /// - Parameter isWhole: whether the file is more than a part that another one includes.
    mutating func faults(of settings: ServerSettings, isWhole: Bool) -> [ServerSettings.Fault] {
        if settings.value("clusterer.db_mode", default: nil) == "0" {
            for key in ignoredEntries { note(.entryBeforeMode, String(key.drop { $0 != "." }.dropFirst())) }
        }
        for (entry, above) in ownEntries where above.owns(entry) == false && settings.owns(entry) == true {
            note(.entryBeforeSocket, entry.url?.description ?? "")
        }
        if SharedData.all.contains(where: { settings.loads($0.module) && settings.cluster(of: $0) ?? 0 > 0 }),
            !modules.contains("clusterer")
        {
            lacking.insert("clusterer")
        }
        if isWhole, settings.all(ServerSettings.modules) != nil {
            for module in lacking.sorted() { note(.missingModule, module) }
        }
        // Without its node id, the server stops for that reason.
        return faults.filter { $0.kind != .entryBeforeID || isWhole || settings.node != nil }
    }
}
