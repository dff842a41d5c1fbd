import BINMessages
import BINWire
import ServerFacts

/// Checks that a backup leaves pings, probes, timeouts and notifications to the server that has the floating address.
///
/// A backup cannot send from an address that its host lacks. It takes the missing answers for failures of the other side.
struct DutyCheck: SettingsCheck {
    private typealias Socket = ServerSettings.Socket

    /// Work that a backup does, although it should not.
    private struct Duty {
        var fault: SettingsFault
        /// Whether it also deserves a notice among servers that each send from an address of their own.
        var concernsAnyBackup = false
    }

    /// A module that probes gateways.
    private struct Prober {
        let module: String
        let interval: (parameter: String, fallback: Int32)
        let socket: String?
    }

    private static let probers = [
        Prober(module: "dispatcher", interval: ("ds_ping_interval", 0), socket: "ds_probing_sock"),
        Prober(module: "drouting", interval: ("probing_interval", 30), socket: "probing_socket"),
        Prober(module: "load_balancer", interval: ("probing_interval", 30), socket: nil),
    ]

    /// Returns whether a module of gateways is known to have an interval for its probes.
    static func sendsProbes(_ module: String, in file: ServerSettings) -> Bool {
        probers.contains {
            $0.module == module
                && file.number("\(module).\($0.interval.parameter)", default: $0.interval.fallback) ?? 0 > 0
        }
    }

    let cluster: ObservedCluster

    var findings: [Finding] {
        findings { file in
            let floating = floatingSockets(of: file)
            let duties =
                phones(of: file) + calls(of: file) + Self.probers.flatMap { gateways($0, of: file, floating) }
                + others(of: file) + dutiesLeftUndone(by: file)
            guard floating.isEmpty else { return duties.map(\.fault) }
            return duties.filter { $0.concernsAnyBackup && !file.knownTags.isEmpty }.map { duty in
                var fault = duty.fault
                fault.severity = .notice
                fault.effect = "Little if each node sends from an address of its own. " + fault.effect
                return fault
            }
        }
    }

    /// Returns the SIP sockets whose address another server has, too, although only one host can have it.
    private func floatingSockets(of file: ServerSettings) -> [Socket] {
        // Servers on one host differ in their ports.
        let others = Set(files.filter { $0 != file }.flatMap(\.movableSockets).map(\.address))
        return file.movableSockets.filter { others.contains($0.address) }
    }

    /// Returns the pings and probes that another server sends as the owner, and that this one would not send.
    private func dutiesLeftUndone(by file: ServerSettings) -> [Duty] {
        let pings = Prober(module: "nathelper", interval: ("natping_interval", 0), socket: nil)
        return ([pings] + Self.probers).compactMap { prober in
            let (module, parameter) = (prober.module, prober.interval.parameter)
            func interval(_ file: ServerSettings) -> Int32? {
                file.loads(module) ? file.number("\(module).\(parameter)", default: prober.interval.fallback) : nil
            }
            guard interval(file) == 0, let usual = files.compactMap(interval).max(), usual > 0 else { return nil }
            let isPing = module == pings.module
            let fault = SettingsFault(
                severity: .warning, capability: isPing ? CapabilityName.contacts : nil,
                text: "\(module) sends no \(isPing ? "pings" : "probes"), unlike on the other node with that address",
                effect: isPing
                    ? "While this node has the floating address, phones behind NAT can become unreachable."
                    : "While this node has the floating address, failed gateways are neither found nor taken back.",
                remedy: "Give it the interval of the other node:",
                commands: [SettingsFault.line(module, parameter, "\(usual)")])
            return Duty(fault: fault)
        }
    }

    /// The tag to propose in a remedy.
    private var tag: String {
        files.flatMap(\.knownTags.keys).min().map { String($0.prefix { $0 != "/" }) } ?? "vip"
    }

    private var tagAdvice: String {
        files.allSatisfy { $0.tags?.isEmpty == true } ? " First declare a sharing tag that moves with the address." : ""
    }

    /// Returns the lines that a module lacks to follow the tag.
    private func linesToFollow(_ module: String, in file: ServerSettings) -> [String] {
        let id = files.flatMap(\.knownTags.keys).min().map { String($0.drop { $0 != "/" }.dropFirst()) } ?? "1"
        return (file.shares(module) ? [] : [SettingsFault.line(module, "cluster_id", id)])
            + (file.value("\(module).cluster_sharing_tag") == ""
                ? [SettingsFault.line(module, "cluster_sharing_tag", tag)] : [])
    }

    private func phones(of file: ServerSettings) -> [Duty] {
        guard file.shares("usrloc"), file.number("nathelper.natping_interval", default: 0) ?? 0 > 0,
            let mode = file.pingingMode, let followed = file.tag(of: "nathelper")
        else { return [] }
        let hasChoice = file.locationMode == "full-sharing"
        let ownership =
            mode == "cooperation" && hasChoice ? [SettingsFault.line("usrloc", "pinging_mode", "ownership")] : []
        guard followed.isEmpty else {
            // The owner still takes only its share, and no node pings the rest.
            let fault = SettingsFault(
                severity: .warning, capability: CapabilityName.contacts,
                text:
                    "the owner of the tag \(followed) pings only its share of the phones, because usrloc divides them among the nodes",
                effect:
                    "While the backup runs, the other phones get no NAT pings. Those that send no keepalives themselves can become unreachable.",
                remedy: "Let the owner ping all phones:", commands: ownership)
            return ownership.isEmpty ? [] : [Duty(fault: fault)]
        }
        guard mode == "cooperation" || mode == "ownership" && file.uses(.untaggedPhones) == true else { return [] }
        if arePingsSwitchedByHand {
            return [Duty(fault: switchedPings(isDivided: mode == "cooperation", ownership, file))]
        }
        let removes = file.value("nathelper.remove_on_timeout_bflag")?.isEmpty == false
        let effect =
            removes
            ? "It removes the phones that have remove_on_timeout_bflag from all nodes, because they seem not to answer."
            : mode == "cooperation"
                ? "No other node pings its share of the phones, so those behind NAT can become unreachable."
                : "It logs an error for each. The owner pings all phones, so they stay reachable."
        let fault = SettingsFault(
            severity: removes ? .critical : mode == "cooperation" ? .warning : .notice,
            capability: CapabilityName.contacts,
            text: "nathelper also pings phones as a backup: it follows no cluster_sharing_tag, and "
                + (mode == "cooperation" ? "the pinging_mode of usrloc is cooperation" : "save() names no tag"),
            effect: "The pings of a backup without the floating address fail. " + effect,
            remedy: "Let only the owner of the address ping.\(tagAdvice)",
            commands: ownership + linesToFollow("nathelper", in: file))
        return [Duty(fault: fault, concernsAnyBackup: file.values["nathelper.cluster_sharing_tag"] != nil)]
    }

    /// Whether `nh_enable_ping` leaves the pings on for exactly one server. That server must have the address, if its holder is known.
    private var arePingsSwitchedByHand: Bool {
        let states = files.compactMap { file in
            file.node.flatMap { id in cluster.pings(on: id).map { (id: id, isOn: $0) } }
        }
        let pinging = states.filter(\.isOn).map(\.id)
        return states.count == files.count && pinging.count == 1 && files.count > 1
            && cluster.addressHolder ?? pinging[0] == pinging[0]
    }

    private func switchedPings(isDivided: Bool, _ ownership: [String], _ file: ServerSettings) -> SettingsFault {
        SettingsFault(
            severity: isDivided ? .warning : .notice, capability: CapabilityName.contacts,
            text: "only nh_enable_ping keeps nathelper from pinging as a backup",
            effect: (isDivided
                ? "The owner pings only its share of the phones, because usrloc divides them among the nodes. " : "")
                + "A restart switches the pings on again, and a takeover does not.",
            remedy: "Let the sharing tag switch the pings.\(tagAdvice)",
            commands: ownership + linesToFollow("nathelper", in: file))
    }

    private func calls(of file: ServerSettings) -> [Duty] {
        guard SharedData.named(CapabilityName.dialogs).flatMap(file.cluster) ?? 0 > 0, file.uses(.taggedCalls) == false
        else { return [] }
        let pings = file.uses(.callPings) == true
        guard pings || file.uses(.byeOnTimeout) == true else { return [] }
        let fault = SettingsFault(
            severity: pings ? .critical : .notice, capability: CapabilityName.dialogs,
            text: "create_dialog() asks for \(pings ? "pings" : "a BYE at the timeout"), but the script never calls "
                + "set_dlg_sharing_tag(), so a backup sends \(pings ? "them" : "it"), too",
            effect: pings
                ? "The pings of a backup without the floating address fail. It then ends the calls, and tells the other nodes."
                : "A backup without the floating address cannot send its BYE. If its timer runs out first, the phones may get none.",
            remedy: "Give each call the tag of the address, after create_dialog().\(tagAdvice)",
            commands: ["set_dlg_sharing_tag(\"\(tag)\");"])
        return [Duty(fault: fault, concernsAnyBackup: pings)]
    }

    private func gateways(_ prober: Prober, of file: ServerSettings, _ floating: [Socket]) -> [Duty] {
        let module = prober.module
        let intervalKey = "\(module).\(prober.interval.parameter)"
        guard file.loads(module), Self.sendsProbes(module, in: file),
            let mode = file.probingMode(of: module), mode == "all" || mode == "distributed",
            let followed = file.tag(of: module)
        else { return [] }
        let namesTag = file.values["\(module).cluster_sharing_tag"] != nil
        let fails = !floating.isEmpty && probesFrom(floating, prober, file)
        guard fails || namesTag && mode == "all" else { return [] }
        // Otherwise the rows of the gateways decide whether they are probed, and those are not in the file.
        let probesAll = module == "dispatcher" && file.number("dispatcher.ds_probing_mode", default: 0) == 1
        let isMeant = probesAll || namesTag || module != "dispatcher" && file.values[intervalKey] != nil
        // A backup that follows no tag passes the states of its gateways on.
        let spreads = file.shares(module) && followed.isEmpty
        let hasChoice = module != "load_balancer" && file.isBefore(3, 3) != true
        let cause =
            !file.shares(module)
            ? "it has no cluster_id"
            : followed.isEmpty
                ? "it has no cluster_sharing_tag" : "its cluster_probing_mode is \(mode), and not by-shtag"
        let fault = SettingsFault(
            severity: !fails || !isMeant ? .notice : spreads && probesAll ? .critical : .warning,
            capability: SharedData.all.first { $0.module == module }?.capability,
            text: "\(module) also probes gateways as a backup, because \(cause)",
            effect: (!followed.isEmpty && file.isBefore(3, 3) == nil ? "None up to 3.2; --release tells. " : "")
                + "A backup that probes from a floating address which it lacks takes the probed gateways for failed. "
                + (spreads
                    ? "It tells the other nodes, which then refuse calls to them."
                    : "After a takeover, it refuses calls to them until its next probes are answered."),
            remedy: "Let only the owner of the address probe.\(tagAdvice)",
            commands: linesToFollow(module, in: file)
                + (hasChoice ? [SettingsFault.line(module, "cluster_probing_mode", "by-shtag")] : []))
        return [Duty(fault: fault, concernsAnyBackup: namesTag)]
    }

    /// Returns whether a module probes from a floating address, unless the row of a gateway names a socket.
    private func probesFrom(_ floating: [Socket], _ prober: Prober, _ file: ServerSettings) -> Bool {
        let named = prober.socket.map { file.value("\(prober.module).\($0)") } ?? ""
        guard let named else { return false }
        if !named.isEmpty { return floating.contains { $0.isNamed(named) } }
        let sockets = file.knownSockets.filter { $0.isSIP && $0.ip?.isLoopback != true }
        // With mhomed, the routes of the host choose, and those of a backup have only its own addresses.
        if file.number("core.mhomed", default: 0) != 0 { return sockets.allSatisfy(floating.contains) }
        return (sockets.first { $0.transport == "udp" } ?? sockets.first).map(floating.contains) ?? false
    }

    private func others(of file: ServerSettings) -> [Duty] {
        var faults: [SettingsFault] = []
        if file.loads("uac_registrant"), file.number("uac_registrant.enable_clustering", default: 0) == 0,
            file.isBefore(3, 0) != true
        {
            faults.append(
                SettingsFault(
                    severity: .warning,
                    text: "uac_registrant also registers trunks as a backup, because it has no enable_clustering",
                    effect:
                        "From a floating address that it lacks, that fails, and after a takeover the trunks wait for the next "
                        + "attempt. From an address of its own, it can draw incoming calls away from the owner.",
                    remedy:
                        "Put the tag of the address into the column cluster_shtag of each trunk, and set this.\(tagAdvice)",
                    commands: [SettingsFault.line("uac_registrant", "enable_clustering", "1")]))
        }
        // Only a shared database tells a backup of the watchers.
        if file.number("presence.fallback2db", default: 0) ?? 0 != 0, file.uses(.untaggedWatchers) == true,
            file.shares("presence"),
            file.tag(of: "presence") == ""
        {
            faults.append(
                SettingsFault(
                    severity: .notice, capability: SharedData.presence,
                    text:
                        "presence also notifies and expires watchers as a backup: it has no cluster_be_active_shtag, and "
                        + "handle_subscribe() names no tag",
                    effect:
                        "If the nodes share their database, a backup without the floating address works on the same "
                        + "subscriptions, and its NOTIFYs fail. Watchers can then miss states.",
                    remedy: "Give each subscription the tag of the address.\(tagAdvice)",
                    commands: ["handle_subscribe(, \"\(tag)\");"]))
        }
        if file.uses(.keepalives) == true, file.number("nat_traversal.keepalive_interval", default: 60) ?? 0 > 0,
            file.tag(of: "nat_traversal") == "", file.isBefore(3, 0) != true
        {
            faults.append(
                SettingsFault(
                    severity: .notice,
                    text: "nat_traversal also sends keepalives as a backup, because it follows no cluster_sharing_tag",
                    effect:
                        "A node that has lost the floating address logs an error for each keepalive, until its entries expire.",
                    remedy: "Let only the owner of the address send them.\(tagAdvice)",
                    commands: linesToFollow("nat_traversal", in: file)))
        }
        if file.number("mid_registrar.mode", default: 0) ?? 0 > 0, file.shares("usrloc"),
            file.uses(.untaggedPhones) == true,
            file.isBefore(3, 0) != true
        {
            faults.append(
                SettingsFault(
                    severity: .notice, capability: CapabilityName.contacts,
                    text:
                        "mid_registrar also unregisters expired phones as a backup, because mid_registrar_save() names no tag",
                    effect:
                        "The main registrar gets such a request twice, or a backup without the floating address logs an error.",
                    remedy:
                        "Pass the tag of the address as the fifth argument, and set pinging_mode of usrloc to ownership.\(tagAdvice)"
                ))
        }
        if file.locationMode == "federation-cachedb", file.value("usrloc.ha_shtag") == "", file.isBefore(3, 6) == false
        {
            faults.append(
                SettingsFault(
                    severity: .warning, capability: CapabilityName.contacts,
                    text: "usrloc also writes to the shared database as a backup, because it has no ha_shtag",
                    effect: "Both nodes of the pair add and remove the entries by which other sites find their phones.",
                    remedy: "Set ha_cluster and ha_shtag of usrloc to the tag of the address.\(tagAdvice)"))
        }
        return faults.map { Duty(fault: $0) }
    }
}
