import NIOCore
import Testing

@testable import Outbound

/// Pure functions: nothing here connects or looks a name up.
@Suite struct AddressRuleTests {
    @Test(
        "Addresses inside, reserved ones and those that wrap them are not public",
        arguments: [
            "0.0.0.0", "127.9.9.9", "10.0.0.1", "172.16.0.1", "172.31.255.255", "192.168.1.1",
            "169.254.1.1", "100.64.0.1", "100.127.255.255", "192.0.0.8", "198.19.0.1", "224.0.0.1",
            "255.255.255.255", "::", "::1", "::ffff:10.0.0.1", "::10.0.0.1", "fe80::1", "fd00::1",
            "ff02::1", "64:ff9b::a00:1", "64:ff9b:1::1", "2002:a00:1::", "2001::1", "2001:db8::1",
        ])
    func inside(address: String) throws {
        #expect(!AddressRule.isPublic(try SocketAddress(ipAddress: address, port: 443)))
    }

    @Test(
        "Their neighbours are",
        arguments: [
            "9.255.255.255", "11.0.0.0", "172.15.255.255", "172.32.0.0", "100.128.0.0",
            "169.255.0.0", "223.255.255.255", "2a00::1", "2001:200::1", "64:ff9b::b00:1",
        ])
    func outside(address: String) throws {
        #expect(AddressRule.isPublic(try SocketAddress(ipAddress: address, port: 443)))
    }

    @Test("Of a name's addresses only the public ones count, unless its host and port are allowed")
    func resolved() throws {
        let rule = AddressRule(allowed: [try #require(HostAndPort("Own.example:8080"))])
        let all = try ["10.0.0.1", "11.0.0.1"].map { try SocketAddress(ipAddress: $0, port: 1) }
        let rows: [(String, [SocketAddress])] = [
            ("https://push.example/a", [all[1]]), ("http://push.example/a", []),
            ("http://own.example:8080/a", all), ("http://own.example/a", []),
            ("https://own.example.test:8080/a", [all[1]]),
        ]
        for (url, expected) in rows {
            let endpoint = try #require(WebAddress(url))
            #expect(rule.permitted(all, of: endpoint) == expected, "\(url)")
        }
    }

    @Test(
        "A URL that could be read in two ways is none",
        arguments: [
            "https://a.example@b.example/", "https://a.example\\b/", "https://%61.example/",
            "https:///a", "https://a.example:0/", "https://a.example:+1/", "https://[::1/",
            "https://a.example/ b", "https://a.example/#b", "https://ä.example/",
        ])
    func ambiguous(url: String) { #expect(WebAddress(url) == nil) }

    @Test("An origin has no default port, and brackets around IPv6")
    func origins() {
        #expect(WebAddress("HTTPS://A.example:443?Q")?.origin == "https://a.example")
        #expect(WebAddress("HTTPS://A.example:443?Q")?.target == "/?Q")
        #expect(WebAddress("http://[2a00::1]:81/a")?.origin == "http://[2a00::1]:81")
    }
}
