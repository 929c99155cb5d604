import Bytes

/// A change that takes an account's rights away. The secrets that the account knows end with them:
/// bots' tokens, webhooks' URLs and other people's invitations.
package enum Dismissal: UInt8, PortableCase {
    case demote = 1
    case disable = 2
    case delete = 3
    /// Deletes it with its messages.
    case erase = 4

    /// The change that carries it out.
    package func change(sparingPrograms: Bool = false) -> AccountChange {
        if sparingPrograms { return .sparingPrograms(self) }
        return switch self {
        case .demote: .setOperator(false)
        case .disable: .setDisabled(true)
        case .delete, .erase: .delete(erasesMessages: self == .erase)
        }
    }

    /// Whether the account is gone afterwards.
    package var deletes: Bool { self == .delete || self == .erase }
}

extension AccountChange {
    /// Nil for a change that takes no rights away.
    package var dismissal: Dismissal? {
        switch self {
        case .setOperator(false): .demote
        case .setDisabled(true): .disable
        case .delete(let erasesMessages): erasesMessages ? .erase : .delete
        case .sparingPrograms(let dismissal): dismissal
        default: nil
        }
    }
}
