/// The names of the capabilities that replicate records and counters, from 2.4 on.
package enum CapabilityName {
    @inline(__always) package static var contacts: String { "usrloc-contact-repl" }
    @inline(__always) package static var dialogs: String { "dialog-dlg-repl" }
    @inline(__always) package static var profiles: String { "dialog-prof-repl" }
    @inline(__always) package static var pipes: String { "ratelimit-pipe-repl" }
}
