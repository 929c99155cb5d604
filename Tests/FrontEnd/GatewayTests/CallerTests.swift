import Testing

@testable import Gateway

struct AddressRangeTests {
    @Test(
        "a range holds the addresses that begin like it",
        arguments: [
            ("10.0.0.0/8", "10.255.0.1", true), ("10.0.0.0/8", "11.0.0.1", false),
            ("192.168.4.0/22", "192.168.7.9", true), ("192.168.4.0/22", "192.168.8.0", false),
            ("0.0.0.0/0", "203.0.113.9", true), ("0.0.0.0/0", "::2", false),
            ("127.0.0.1", "127.0.0.1", true), ("127.0.0.1", "127.0.0.2", false),
            ("::1", "::1", true), ("2001:db8::/32", "2001:db8:1::7", true),
            ("2001:db8::/33", "2001:db8:8000::7", false), ("127.0.0.0/8", "::ffff:127.0.0.1", true),
        ])
    func contains(range: String, address: String, isInside: Bool) throws {
        let range = try #require(AddressRange(range))
        let address = try #require(IPAddress(address))
        #expect(range.contains(address) == isInside)
    }

    @Test(
        "clients of one IPv6 network count together, those of a silent proxy not at all",
        arguments: [
            ("192.0.2.7", "192.0.2.7"), ("::ffff:192.0.2.7", "192.0.2.7"),
            ("2001:db8:1:2:3:4:5:6", "2001:db8:1:2::/64"), ("2001:db8::1", "2001:db8::/64"),
            ("127.0.0.1", ""), ("::1", ""),
        ])
    func network(address: String, network: String) {
        #expect(IPAddress(address)?.network == network)
    }

    @Test(
        "what is no range is refused",
        arguments: ["", "10.0.0.0/33", "::/129", "10.0.0/8", "10.0.0.0/", "a/8", "10.0.0.0/8/8"])
    func refused(text: String) {
        #expect(AddressRange(text) == nil)
    }
}

struct CallerTests {
    private static func caller(
        _ peer: String, _ fields: [(String, String)] = [], trusted: [String] = [],
        isSecure: Bool = false
    ) -> Caller {
        Caller(
            peer: IPAddress(peer), isSecure: isSecure, host: "node:8080",
            trusted: AddressRange.loopback + trusted.compactMap { AddressRange($0) },
            field: { name in fields.filter { $0.0 == name }.map(\.1) })
    }

    @Test(
        "the client is the last one that no trusted proxy names itself",
        arguments: [
            ("198.51.100.7", "198.51.100.7"), ("1.1.1.1, 198.51.100.7", "198.51.100.7"),
            ("198.51.100.7, 10.1.1.1", "198.51.100.7"), ("2001:db8::9", "2001:db8::9"),
            ("198.51.100.7:4711", "198.51.100.7"), ("[2001:db8::9]:4711", "2001:db8::9"),
            ("::ffff:198.51.100.7", "198.51.100.7"), ("unknown", "127.0.0.1"), ("", "127.0.0.1"),
            ("198.51.100.7, unknown", "127.0.0.1"),
        ])
    func behindProxies(header: String, client: String) {
        let caller = Self.caller(
            "127.0.0.1", [("x-forwarded-for", header)], trusted: ["10.0.0.0/8"])
        #expect(caller.address == client)
    }

    @Test(
        "clients behind a proxy that does not name them don't count as one",
        arguments: [
            ("127.0.0.1", [], ""), ("10.0.0.3", [], ""), ("10.0.0.3", [("via", "1.1 p")], ""),
            ("172.17.0.1", [("x-forwarded-for", "198.51.100.7")], ""),
            ("172.17.0.1", [], "172.17.0.1"), ("fd00::7", [("x-forwarded-proto", "https")], ""),
            ("198.51.100.7", [("x-forwarded-for", "10.0.0.1")], "198.51.100.7"),
            ("10.0.0.3", [("x-forwarded-for", "198.51.100.7")], "198.51.100.7"),
            ("10.0.0.3", [("x-forwarded-for", "192.168.1.5")], "192.168.1.5"),
        ] as [(String, [(String, String)], String)])
    func networks(peer: String, fields: [(String, String)], network: String) {
        #expect(Self.caller(peer, fields, trusted: ["10.0.0.0/8"]).network == network)
    }

    @Test("what a stranger writes into the headers counts for nothing")
    func strangers() {
        let caller = Self.caller(
            "203.0.113.5",
            [("x-forwarded-for", "10.0.0.1"), ("x-forwarded-host", "evil.example")])
        #expect(caller.address == "203.0.113.5")
        #expect(caller.host == "node:8080")
        #expect(!caller.isLocal)
    }

    @Test("scheme, host and prefix are those that the client used")
    func outerName() {
        let caller = Self.caller(
            "::1",
            [
                ("x-forwarded-proto", "https"), ("x-forwarded-host", "chat.example"),
                ("x-forwarded-prefix", "/chat/"), ("x-real-ip", "198.51.100.7"),
            ])
        #expect(caller.isSecure)
        #expect(caller.host == "chat.example")
        #expect(caller.prefix == "/chat")
        #expect(caller.address == "198.51.100.7")
    }

    @Test("only a program on this machine that no proxy speaks for is local")
    func local() {
        #expect(Self.caller("127.0.0.1").isLocal)
        #expect(Self.caller("::1").isLocal)
        #expect(Self.caller("::ffff:127.0.0.1").isLocal)
        #expect(!Self.caller("10.0.0.1", trusted: ["10.0.0.0/8"]).isLocal)
        for name in ["x-forwarded-for", "via", "forwarded", "x-real-ip"] {
            #expect(!Self.caller("127.0.0.1", [(name, "127.0.0.1")]).isLocal, "\(name)")
        }
    }
}
