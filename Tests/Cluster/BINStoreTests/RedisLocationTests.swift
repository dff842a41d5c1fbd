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

    @Test func `a URL names a client certificate and the login of Sentinels`() throws {
        let url = "rediss://pw@a?cert=/c.pem&key=/k.pem&sentinel-user=w%40tch&sentinel-password=a%26b@c"
        let location = try #require(RedisLocation(url: url))
        #expect([location.login.certificate, location.login.privateKey] == ["/c.pem", "/k.pem"])
        #expect(
            [location.login.password, location.sentinelUser, location.sentinelPassword] == ["pw", "w@tch", "a&b@c"])
    }

    @Test(arguments: [
        ("redis://secret@a?cert=c", "cert needs rediss://"), ("rediss://secret@a?key=k", "key needs cert"),
        ("redis://a?sentinel-password=secret%", "percent-encoded"), ("redis://x?secret=1@a", "its options are"),
        ("redis://a/x?sentinel-password=secret", "the database"), ("secret@a", "write sqlite:FILE"),
    ])
    func `a fault is named without the passwords`(url: String, cause: String) throws {
        let text = try #require(throws: StoreFailure.self) { try StoreLocation(url: url) }.description
        #expect(text.contains(cause) && !text.contains("secret"), "\(text)")
    }

    @Test(arguments: [
        "redis:", "redis://", "redis://a:0", "redis://a:x", "redis://a,", "redis://a:1:2", "redis://joe:@a",
        "redis://%4@a",
        "redis://a?cacert=x", "rediss://a?x=1", "http://a", "redis://[::1", "redis://[::1]7000",
    ])
    func `an invalid URL is refused`(url: String) { #expect(RedisLocation(url: url) == nil) }
}
