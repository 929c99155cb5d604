import ChatEngine
import ChatModel
import Secrets

/// A one-time code or a spare code, however it was typed: with spaces, hyphens, capitals, or the
/// digits of another script.
struct TypedCode {
    private let text: String

    init(_ typed: String) {
        text = typed.lowercased().unicodeScalars.map(Character.init)
            .compactMap { $0.wholeNumberValue.map { "\($0)" } ?? ($0.isLetter ? "\($0)" : nil) }
            .joined()
    }

    var isEmpty: Bool { text.isEmpty }

    /// A spare code has 80 random bits, so its hash needs no salt and no stretching.
    var hash: [UInt8] { SHA256.hash(Array(text.utf8)) }

    func step(secret: [UInt8], nowMs: Milliseconds) -> UInt64? {
        OneTimeCode.step(of: text, secret: secret, nowMs: nowMs)
    }

    /// Other text than a code may be a password in the wrong field, so not even its hash is logged.
    func proof(under secret: SecondFactorSecret, nowMs: Milliseconds) -> SecondFactorChange.Proof {
        if let step = step(secret: secret.bytes, nowMs: nowMs) {
            return .step(step, secretNumber: secret.number)
        }
        return .hash(secret.spareHashes.contains(hash) ? hash : [])
    }
}
