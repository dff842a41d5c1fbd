import BINStore
import BINWire
import Testing

@Suite struct RedisLocationTests {
    private static func login(_ user: String, _ password: String?, tls: Bool = false, roots: String? = nil)
        -> RedisLogin
    {
        var login = RedisLogin()
        (login.user, login.password, login.usesTLS, login.trustRoots) = (user, password, tls, roots)
        return login
    }

    @Test(arguments: [
        ("redis://a", [HostAndPort("a", 6379)], login("", nil)),
        ("redis://a:1,b:2/", [HostAndPort("a", 1), HostAndPort("b", 2)], login("", nil)),
        ("redis://[::1]:7000,[fd00::2]", [HostAndPort("::1", 7000), HostAndPort("fd00::2", 6379)], login("", nil)),
        ("redis://secret@a", [HostAndPort("a", 6379)], login("", "secret")),
        ("redis://:secret@a", [HostAndPort("a", 6379)], login("", "secret")),
        ("redis://joe:p%40ss:w%3F@a", [HostAndPort("a", 6379)], login("joe", "p@ss:w?")),
        ("rediss://joe:x@a:1?cacert=/ca.pem", [HostAndPort("a", 1)], login("joe", "x", tls: true, roots: "/ca.pem")),
    ])
    func `a URL names servers and login`(url: String, servers: [HostAndPort], login: RedisLogin) {
        #expect(RedisLocation(url: url) == RedisLocation(servers, login: login))
    }

    @Test(arguments: [
        "redis:", "redis://", "redis://a:0", "redis://a:x", "redis://a,", "redis://a:1:2", "redis://joe:@a",
        "redis://%4@a",
        "redis://a?cacert=x", "rediss://a?x=1", "http://a", "redis://[::1", "redis://[::1]7000",
    ])
    func `an invalid URL is refused`(url: String) { #expect(RedisLocation(url: url) == nil) }
}
