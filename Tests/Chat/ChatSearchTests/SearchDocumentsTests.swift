import Testing

@testable import ChatSearch

@Suite struct SearchDocumentsTests {
    @Test("A link is a web scheme in any case, with something behind it")
    func links() {
        for text in ["http://a", "see: HTTPS://a.b", "(hTTp://ü)", "ftp://a http://b"] {
            #expect(Array(text.utf8).withUnsafeBytes(SearchDocuments.hasLink), "\(text)")
        }
        for text in ["", "://a", "http://", "http:// a", "http:/a", "ftp://a", "ttp://a"] {
            #expect(!Array(text.utf8).withUnsafeBytes(SearchDocuments.hasLink), "\(text)")
        }
    }
}
