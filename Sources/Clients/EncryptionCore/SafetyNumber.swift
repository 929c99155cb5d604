package import ChatModel
import Secrets

/// The digits that two people compare to learn that each has the other's real identity.
package enum SafetyNumber {
    /// Twelve groups of five digits, with spaces between them. Both people get the same.
    package static func of(_ one: KeyEpochRecord.Member, _ other: KeyEpochRecord.Member) -> String {
        [one, other].sorted { $0.user < $1.user }.flatMap(groups).joined(separator: " ")
    }

    private static func groups(_ person: KeyEpochRecord.Member) -> [String] {
        let hash = SHA256.hash(
            EncryptionLabel.safety.bytes + person.user.bytes + person.identity.bytes)
        return stride(from: 0, to: 30, by: 5).map { start in
            let number = hash[start..<start + 5].reduce(UInt64(0)) { $0 << 8 | UInt64($1) }
            return String(String(100_000 + number % 100_000).dropFirst())
        }
    }
}
