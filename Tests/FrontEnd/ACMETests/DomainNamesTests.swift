import Testing

@testable import ACME

@Suite struct DomainNamesTests {
    @Test(
        "A name becomes what DNS knows it as",
        arguments: [
            ("Chat.Example.ORG", "chat.example.org"), ("chat.example.org.", "chat.example.org"),
            ("müller.example", "xn--mller-kva.example"),
            ("MU\u{308}LLER.example", "xn--mller-kva.example"),
            ("пример.испытание", "xn--e1afmkfd.xn--80akhbyknj4f"),
            ("xn--mller-kva.example", "xn--mller-kva.example"), ("chat", "chat"),
        ])
    func names(text: String, name: String) throws {
        #expect(try DomainNames.checked([text]) == [name])
    }

    @Test("A name that is there twice counts once")
    func twice() throws {
        #expect(try DomainNames.checked(["a.example", "b.example", "A.example"]).count == 2)
    }

    @Test(
        "What no certificate is given for is refused with a reason",
        arguments: [
            ("*.example.org", "needs a proof in DNS"), ("10.0.0.1", "is an IP address"),
            ("::1", "is an IP address"), ("[2001:db8::1]", "is an IP address"),
            ("https://chat.example", "is no DNS name"), ("chat.example:443", "is no DNS name"),
            ("müller.example:443", "is no DNS name"), ("müller.example/x", "is no DNS name"),
            ("a_b.example", "is no DNS name"), ("a..example", "is no DNS name"),
            ("a.example,DNS:b.example", "is no DNS name"), ("", "is no DNS name"),
            (".", "is no DNS name"), ("a b", "is no DNS name"), ("-a.example", "is no DNS name"),
        ])
    func refused(text: String, reason: String) {
        let error = #expect(throws: ACMEError.self) { try DomainNames.checked([text]) }
        #expect(error?.description.contains(reason) == true, "\(error?.description ?? "")")
    }

    @Test("A certificate has at least one name, and not endlessly many")
    func counts() {
        #expect(throws: ACMEError.self) { try DomainNames.checked([]) }
        let many = (0...100).map { "n\($0).example" }
        #expect(throws: ACMEError.self) { try DomainNames.checked(many) }
    }
}
