import Secrets
import Testing

@Suite struct OneTimeCodeTests {
    private let secret = Array("12345678901234567890".utf8)

    @Test(
        "Codes are the last six digits of RFC 6238's examples for SHA-1",
        arguments: [
            (UInt64(59), "287082"), (1_111_111_109, "081804"), (1_111_111_111, "050471"),
            (1_234_567_890, "005924"), (2_000_000_000, "279037"), (20_000_000_000, "353130"),
        ])
    func examples(seconds: UInt64, code: String) {
        #expect(OneTimeCode.code(secret: secret, step: seconds / 30) == code)
    }

    @Test("A code holds one step before and after its own")
    func window() {
        let code = OneTimeCode.code(secret: secret, step: 100)
        let found = (98...102).map {
            OneTimeCode.step(of: code, secret: secret, nowMs: $0 * 30_000)
        }
        #expect(found == [nil, 100, 100, 100, nil])
        for other in ["", code + "0", String(code.dropLast())] {
            #expect(OneTimeCode.step(of: other, secret: secret, nowMs: 3_000_000) == nil)
        }
    }

    @Test("Secrets are written in Base32, and other texts are refused")
    func base32() {
        let text = "GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ"
        #expect(OneTimeCode.text(ofSecret: secret) == text)
        for first in UInt8.min...UInt8.max {
            let bytes = (0..<20).map { first &+ $0 &* 37 }
            #expect(OneTimeCode.secret(ofText: OneTimeCode.text(ofSecret: bytes)) == bytes)
        }
        for other in ["", text + "A", "1" + text.dropFirst(), "é" + text.dropFirst(2)] {
            #expect(OneTimeCode.secret(ofText: other) == nil)
        }
    }
}
