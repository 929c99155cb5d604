import Testing

@testable import ChatSearch

@Suite struct SearchDocumentsTests {
    private static func hasLink(_ text: String) -> Bool {
        SearchDocuments.hasLink(text.utf8Span.span)
    }

    @Test("A link is a web scheme in any case, with something behind it")
    func links() {
        for text in ["http://a", "see: HTTPS://a.b", "(hTTp://ü)", "ftp://a http://b"] {
            #expect(Self.hasLink(text), "\(text)")
        }
        for text in ["", "://a", "http://", "http:// a", "http:/a", "ftp://a", "ttp://a"] {
            #expect(!Self.hasLink(text), "\(text)")
        }
    }
}
