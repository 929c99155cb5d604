import Testing

@testable import MagpieServer

@Suite struct SetupSettingsTests {
    private static let mine = """
        # My server.
        data: /srv/chat
        memory: 2048   # plenty

        # domains: [chat.example.org]
        # registration: open
        origins:
        - https://a.example.org
        cluster: {name: c}
        """

    private func change(
        _ text: String, _ choice: SetupSettings.Choice? = nil, domain: String = "chat.example.org"
    ) throws -> SetupSettings {
        var settings = try SetupSettings(text, domain: domain)
        try settings.apply(choice)
        return settings
    }

    @Test("Setup writes the domain and closes registration, and leaves the rest as it was")
    func first() throws {
        let settings = try change(Self.mine)
        #expect(
            settings.text == """
                # My server.
                data: /srv/chat
                memory: 2048   # plenty

                # domains: [chat.example.org]
                domains: [chat.example.org]
                # registration: open
                registration: invite
                origins:
                - https://a.example.org
                cluster: {name: c}

                """)
        #expect(settings.mode == .acme && settings.ports == [80, 443])
        #expect(settings.data == "/srv/chat")
        #expect(try change(settings.text) == settings)
    }

    @Test("A file keeps the line ends of the editor that saved it", arguments: ["\r\n", "\r"])
    func lineEnds(end: String) throws {
        let old = try change(Self.mine, domain: "old.example.org").text
        for text in [Self.mine, old] {
            let saved = text.replacing("\n", with: end)
            #expect(try change(saved).text == change(text).text.replacing("\n", with: end))
        }
    }

    @Test("A file without anything gets all that a server needs")
    func empty() throws {
        #expect(
            try change("").text
                == "data: /var/lib/magpie\nregistration: invite\ndomains: [chat.example.org]\n")
    }

    @Test("What the operator decided stays")
    func kept() throws {
        let text =
            "data: d\nregistration: open\ndomains:\n  - chat.example.org\n  - www.example.org\n"
        #expect(try change(text).text == text)
        #expect(
            try change(text, domain: "new.example.org").text
                == "data: d\nregistration: open\ndomains: [new.example.org]\n")
    }

    @Test("The certificate can come from elsewhere, and change its place")
    func modes() throws {
        let authority = try change(
            "data: d",
            .acme(directory: "https://127.0.0.1:14000/dir", authority: "/a b.pem", email: nil))
        #expect(
            authority.text == """
                data: d
                registration: invite
                acmeDirectory: https://127.0.0.1:14000/dir
                acmeAuthority: "/a b.pem"
                domains: [chat.example.org]

                """)
        let own = try change("data: d", .certificate("/c.pem", key: "/k.pem"))
        #expect(
            own.text == """
                data: d
                registration: invite
                tlsCertificate: /c.pem
                tlsKey: /k.pem
                listen: "[::]:443"
                publicUrl: https://chat.example.org

                """)
        #expect(own.mode == .certificate)
        // Without a choice, what was chosen before holds.
        #expect(try change(own.text) == own)
        let proxy = try change(own.text, .behindProxy)
        #expect(
            proxy.text == "data: d\nregistration: invite\npublicUrl: https://chat.example.org\n")
        #expect(proxy.mode == .behindProxy && proxy.ports == [8080])
        #expect(try change(proxy.text) == proxy)
        let below = "data: d\nregistration: invite\npublicUrl: https://chat.example.org/talk\n"
        #expect(try change(below).text == below && change(below, .behindProxy).text == below)
        let back = try change(proxy.text, .acme(directory: nil, authority: nil, email: "a@b.org"))
        #expect(
            back.text == """
                data: d
                registration: invite
                acmeEmail: a@b.org
                domains: [chat.example.org]

                """)
    }

    @Test(
        "A file that cannot be changed safely is refused with what to write",
        arguments: [
            ("{data: d}", "write \"registration: invite\" into it"),
            ("memory: [", "line 2, column 1: did not find"),
            ("just words", "KEY: VALUE"),
        ])
    func refused(text: String, expected: String) throws {
        let error = try #require(throws: ConfigurationError.self) { try change(text) }
        #expect("\(error)".contains(expected), "\(error)")
    }
}

@Suite struct DomainCheckTests {
    @Test(
        "What cannot be a server's name is refused in words",
        arguments: [
            ("https://chat.example.org", "a name alone"), ("chat.example.org:443", "a name alone"),
            ("192.0.2.7", "address"), ("chat", "has a dot"), ("chat..org", "letters"),
            ("-a.example.org", "letters"), ("bücher.example", "xn--"), ("", "letters"),
        ])
    func objections(name: String, expected: String) throws {
        #expect(try #require(DomainCheck.objection(to: name)).contains(expected))
        #expect(DomainCheck.objection(to: "chat.xn--bcher-kva.example") == nil)
    }

    @Test("A name's addresses are compared with the machine's")
    func addresses() {
        let own = ["127.0.0.1", "::1", "10.0.0.5", "198.51.100.7", "fe80::1"]
        #expect(DomainCheck.compare(["198.51.100.7"], own: own) == .here)
        #expect(DomainCheck.compare(["127.0.1.1"], own: own) == .hidden)
        #expect(
            DomainCheck.compare(["198.51.100.7", "203.0.113.9"], own: own)
                == .elsewhere(["203.0.113.9"], own: ["198.51.100.7"]))
        // No address of that family, or only private ones: a router may send it on.
        #expect(DomainCheck.compare(["2001:db8::9"], own: own) == .unknown(["2001:db8::9"]))
        #expect(
            DomainCheck.compare(["203.0.113.9"], own: ["10.0.0.5"]) == .unknown(["203.0.113.9"]))
    }
}
