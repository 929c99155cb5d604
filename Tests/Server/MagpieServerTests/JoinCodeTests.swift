import Bytes
import Testing

@testable import MagpieServer

@Suite struct JoinCodeTests {
    @Test("A code is read as it was written, and no typing error passes", arguments: 1...20)
    func typing(seed: UInt64) {
        var random = SplitMix64(seed: seed)
        func bytes() -> [UInt8] { (0..<32).map { _ in UInt8(truncatingIfNeeded: random.next()) } }
        let code = JoinCode(
            invitation: UInt32(truncatingIfNeeded: seed << 27 | seed), expiresAtMs: seed,
            fingerprint: bytes(), key: bytes())
        let text = Array(code.text)
        #expect(text[0] != "-", "a command would take it for an option")
        for place in text.indices {
            var (broken, wrong, short) = (text, text, text)
            broken.insert(contentsOf: "\r\n ", at: place)
            wrong[place] = text[place] == "x" ? "y" : "x"
            short.remove(at: place)
            #expect(JoinCode(String(broken)) == code)
            #expect(JoinCode(String(wrong)) == nil && JoinCode(String(short)) == nil)
        }
    }

    @Test("A peer address is a host with or without a port")
    func addresses() throws {
        let read = [
            "10.0.0.1": "10.0.0.1:9080", "db1:7": "db1:7", "fd00::1": "[fd00::1]:9080",
            "[fd00::1]": "[fd00::1]:9080", "[fd00::1]:7": "[fd00::1]:7",
        ]
        for (typed, meant) in read { #expect(try NodeAddress(peer: typed).text == meant) }
        for typed in ["", ":9080", "0.0.0.0", "db1:0", "db1:70000", "http://db1:9080", "a b"] {
            #expect(throws: ConfigurationError.self, "\(typed)") { try NodeAddress(peer: typed) }
        }
    }
}
