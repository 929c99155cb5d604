import Testing

@testable import WireProtocol

@Suite struct SurrogatePairTests {
    private func scalars(of escaped: String) -> [UInt32]? {
        let json = Array(#"{"text":"\#(escaped)"}"#.utf8)
        return (try? WireCodec.parse(WireSend.self, json, .json))?.text.unicodeScalars.map(\.value)
    }

    @Test(
        "an escaped character of any plane is read as itself",
        arguments: 1...16 as ClosedRange<UInt32>)
    func everyPlane(plane: UInt32) throws {
        for value in [plane << 16, plane << 16 | 0x67, plane << 16 | 0xFFFD] {
            let units = String(try #require(Unicode.Scalar(value))).utf16
            let pair = units.map { "\\u" + String($0, radix: 16) }.joined()
            #expect(scalars(of: "a\(pair)\\n\(pair)\(pair)") == [0x61, value, 0x0A, value, value])
        }
    }

    @Test("an escaped backslash begins no pair")
    func backslashes() {
        #expect(scalars(of: #"\\ud842\\udfb7"#) == #"\ud842\udfb7"#.unicodeScalars.map(\.value))
        #expect(scalars(of: #"\\\uD842\uDFB7\u00e9"#) == [0x5C, 0x2_0BB7, 0xE9])
    }

    @Test(
        "half a pair is still refused",
        arguments: [
            #"\ud842"#, #"\udfb7\ud842"#, #"\ud842\ud842\udfb7"#, #"\\ud842\udfb7"#, #"\ud842\udf"#,
        ])
    func halves(escaped: String) {
        #expect(scalars(of: escaped) == nil)
    }
}
