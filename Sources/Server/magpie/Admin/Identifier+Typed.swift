import ArgumentParser
import ChatModel
import Foundation

extension Identifier {
    /// The id of a group, a report or an invitation, alone or at the end of a pasted link.
    @Sendable static func typed(_ text: String) throws -> Self {
        let end = text.trimmingCharacters(in: .whitespacesAndNewlines).suffix(36).lowercased()
        guard let id = Self(end) else {
            throw ValidationError("expected an id of 36 characters, or a link that ends with one")
        }
        return id
    }
}
