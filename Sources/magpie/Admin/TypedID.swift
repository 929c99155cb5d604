import ArgumentParser
import Foundation

/// The id of a group, a report or an invitation, alone or at the end of a pasted link.
struct TypedID: CustomStringConvertible {
    let description: String

    init(_ text: String) throws {
        description = text.trimmingCharacters(in: .whitespacesAndNewlines).suffix(36).lowercased()
        guard UUID(uuidString: description) != nil else {
            throw ValidationError("expected an id of 36 characters, or a link that ends with one")
        }
    }
}
