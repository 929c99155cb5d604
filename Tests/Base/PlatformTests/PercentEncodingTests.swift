import Bytes
import Encodings
import Testing

@Suite struct PercentEncodingTests {
    @Test("Letters, digits and unreserved marks stay; all other bytes become %XX in upper case")
    func unreserved() {
        #expect(PercentEncoding.encode("azAZ09-._~") == "azAZ09-._~")
        #expect(PercentEncoding.encode("/:@[`{ +%\n") == "%2F%3A%40%5B%60%7B%20%2B%25%0A")
        #expect(PercentEncoding.encode("ä🐦") == "%C3%A4%F0%9F%90%A6")
    }

    @Test("The caller may choose which marks stay")
    func marks() {
        #expect(PercentEncoding.encode("a/..", keeping: "/") == "a/%2E%2E")
        #expect(PercentEncoding.encode("a-b", keeping: "") == "a%2Db")
    }
}
