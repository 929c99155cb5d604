import AsyncHTTPClient
import Testing

@testable import Outbound

@Suite struct ProxyRuleTests {
    private func covers(_ url: String, except exceptions: String = "") throws -> Bool {
        try ProxyRule(variables: ["HTTPS_PROXY": "proxy.test:3128", "NO_PROXY": exceptions])
            .covers(HTTPClient.Request(url: url))
    }

    private func proxy(_ address: String) -> HTTPClient.Configuration.Proxy? {
        ProxyRule(variables: ["HTTPS_PROXY": address]).proxy
    }

    @Test(
        "This machine, IP addresses and plain HTTP are reached directly",
        arguments: [
            "https://localhost:8443/", "https://LOCALHOST./", "https://s3.localhost/",
            "https://127.0.0.1/", "https://127.1/", "https://[::1]:9000/", "https://192.0.2.1/",
            "http://s3.test/",
        ])
    func direct(url: String) throws { #expect(try !covers(url)) }

    @Test(
        "NO_PROXY exempts a domain and the names below it",
        arguments: [
            "*", "club.test", ".club.test", "*.club.test", "S3.Club.Test.", "club.test:443",
            "10.0.0.0/8, other.test ,club.test", "other.test club.test",
        ])
    func exempt(exceptions: String) throws {
        #expect(try !covers("https://s3.CLUB.test/bucket", except: exceptions))
    }

    @Test(
        "NO_PROXY exempts nothing else",
        arguments: ["", ",", ".", "lub.test", "s3.club", "a.s3.club.test", "club.test:8443", "::1"])
    func notExempt(exceptions: String) throws {
        #expect(try covers("https://s3.club.test/bucket", except: exceptions))
        #expect(try covers("https://localhost.test/", except: exceptions))
    }

    @Test("Lower case counts if upper case is empty or not set")
    func spellings() throws {
        let request = try HTTPClient.Request(url: "https://s3.test/")
        #expect(!ProxyRule(variables: ["HTTPS_PROXY": "", "HTTP_PROXY": "a:1"]).covers(request))
        #expect(ProxyRule(variables: ["HTTPS_PROXY": "", "https_proxy": "a:1"]).covers(request))
        #expect(!ProxyRule(variables: ["https_proxy": "a:1", "no_proxy": "test"]).covers(request))
        let both = ProxyRule(variables: ["HTTPS_PROXY": "a:1", "https_proxy": "b:2"])
        #expect(both.proxy?.host == "a")
    }

    @Test("The proxy's address may have a scheme, a port and credentials")
    func addresses() {
        #expect(proxy("proxy.test:3128") == .server(host: "proxy.test", port: 3_128))
        #expect(proxy("HTTP://proxy.test/") == .server(host: "proxy.test", port: 80))
        #expect(proxy("http://[::1]:8080") == .server(host: "::1", port: 8_080))
        #expect(
            proxy("http://club%5Cada:a%40b@proxy.test:1")?.authorization
                == .basic(username: "club\\ada", password: "a@b"))
    }

    @Test(
        "A proxy that cannot be used is not bypassed",
        arguments: [
            "https://proxy.test", "socks5://proxy.test:1080", "http://", "proxy.test:70000",
            "proxy.test:0", "http://ada:12/34@proxy.test", "http://ada:12#34@proxy.test", "a b",
        ])
    func unusable(address: String) throws {
        let rule = ProxyRule(variables: ["HTTPS_PROXY": address])
        #expect(rule.proxy == nil)
        #expect(rule.covers(try HTTPClient.Request(url: "https://s3.test/")))
    }
}
