import ServerFacts
import Testing

@Suite struct ScriptMacroTests {
    private let plain = """
        socket=udp:10.0.0.1:5060 tag SIP
        loadmodule "usrloc.so"
        modparam("usrloc", "nat_bflag", "BEHIND_NAT")
        route { if (is_method("REGISTER")) save("LOCATION"); }
        """

    @Test(arguments: ["m4", "/usr/bin/m4 -P -", "cat"])
    func `a file without macros passes its preprocessor unchanged`(command: String) {
        let settings = read(plain, preprocessor: ScriptPreprocessor(command: command))
        #expect(settings.obstacle == nil && settings == read(plain, preprocessor: .none))
    }

    @Test(arguments: ["/usr/local/bin/render", "m4 -R frozen", "m4 gone.m4 -"])
    func `a preprocessor that can change anything is an obstacle`(command: String) {
        #expect(read(plain, preprocessor: ScriptPreprocessor(command: command)).obstacle != nil)
    }

    @Test func `macros come from the file, its includes and the command line`() {
        let text = """
            include(`macros.m4')dnl it's the same on each node
            define(`URL', `bin:HOST:5555')
            socket=URL
            modparam("clusterer", "my_node_id", ID)
            ifelse(ID, `1', `define(`ROLE', `active')', `define(`ROLE', `backup')')
            modparam("clusterer", "sharing_tag", "vip/1=ROLE")
            ifdef(`ABSENT', `modparam("usrloc", "use_domain", 1)', `modparam("usrloc", "use_domain", 0)')
            """
        let macros = "divert(-1)\nThis host's address:\ndefine(`HOST', `10.0.0.2')\ndivert(0)dnl\n"
        let settings = read(
            text, others: ["etc/macros.m4": macros], preprocessor: ScriptPreprocessor(command: "m4 -DID=2"))
        #expect(settings.obstacle == nil && settings.node == 2 && settings.tags == ["vip/1": false])
        #expect(settings.listening?.map(\.text) == ["bin:10.0.0.2:5555"] && settings.value("usrloc.use_domain") == "0")
    }

    @Test(arguments: [
        "define(`STATE', `esyscmd(role)')", "define(`STATE', `STATE STATE')", "define(`STATE', `$1')",
        "include(`gone.m4')",
        "changequote([,])",
    ])
    func `a value that m4 computes is unknown`(line: String) {
        let text = line + "\nmodparam(\"clusterer\", \"sharing_tag\", \"vip/1=STATE\")"
        #expect(read(text, preprocessor: ScriptPreprocessor(command: "m4")).unknown == ["clusterer.sharing_tag"])
    }

    @Test func `a macro that calls itself ends`() {
        #expect(read("define(`A', `A A')\nA").obstacle?.contains("do not end") == true)
    }
}
