import Testing

@testable import Secrets

@Suite struct PushEncryptionTests {
    private let browser =
        "BCVxsr7N_eNgVRqvHtD0zTZsEc6-VV-JvLexhqUzORcxaOzi6-AYWXvTBHm4bjyPjs7Vd8pZGH6SRpkNtoIAiw4"

    private func bytes(_ text: String) throws -> [UInt8] { try #require(Base64URL.decode(text)) }

    @Test("The example of RFC 8291, section 5, comes out byte for byte")
    func example() throws {
        let key = try PrivateKey(scalar: bytes("yfWPiYE-n46HLnH0KqZOF1fJJU3MYrct3AELtAQ-oRw"))
        let body = try PushEncryption.encrypt(
            Array("When I grow up, I want to be a watermelon".utf8), to: bytes(browser),
            secret: bytes("BTBZMqHH6r4Tts7J_aSIgg"), from: key,
            salt: bytes("DGv6ra1nlYgDCS1FRnbzlw"))
        let expected = """
            DGv6ra1nlYgDCS1FRnbzlwAAEABBBP4z9KsN6nGRTbVYI_c7VJSPQTBtkgcy27ml\
            mlMoZIIgDll6e3vCYLocInmYWAmS6TlzAC8wEqKK6PBru3jl7A_yl95bQpu6cVPT\
            pK4Mqgkf1CXztLVBSt2Ks3oZwbuwXPXLWyouBWLVWGNWQexSgSxsj_Qulcy4a-fN
            """
        #expect(Base64URL.encode(body) == expected)
    }

    @Test("The longest plaintext fills 4,096 bytes, each time under a new salt and key")
    func longest() throws {
        let text = [UInt8](repeating: 7, count: PushEncryption.plaintextBytesMax)
        let point = try bytes(browser)
        let one = try PushEncryption.encrypt(text, to: point, secret: [1])
        let other = try PushEncryption.encrypt(text, to: point, secret: [1])
        #expect(one.count == 4_096)
        #expect(one[..<16] != other[..<16] && one[21..<86] != other[21..<86])
    }
}
