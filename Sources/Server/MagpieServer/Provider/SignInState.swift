import Bytes
import ChatModel
import Secrets

/// What a sign-in began with. It travels sealed as OAuth's `state`, so no node keeps anything.
struct SignInState {
    /// Keeps the text within what ``SealedToken`` opens.
    static let callbackBytesMax = 512
    /// Time to type a password and find the second factor.
    private static let lifeMs: Milliseconds = 900_000
    private static let purpose: UInt8 = 1

    let challenge: String
    let callback: String
    let nonce: String

    func sealed(key: [UInt8], nowMs: Milliseconds) -> String {
        var writer = ByteWriter()
        writer.write(varint: nowMs + Self.lifeMs)
        for text in [challenge, callback, nonce] { writer.write(text: text) }
        return SealedToken.seal(purpose: Self.purpose, payload: writer.bytes, key: key)
    }

    /// Nil if it is forged or too old.
    static func open(_ text: String, key: [UInt8], nowMs: Milliseconds) -> SignInState? {
        guard let bytes = SealedToken.open(text, purpose: purpose, key: key) else { return nil }
        return try? ByteReader.readAll(bytes) { reader -> SignInState? in
            guard try nowMs < reader.readVarint() else { return nil }
            return try SignInState(
                challenge: reader.readText(), callback: reader.readText(), nonce: reader.readText())
        }
    }
}
