package import ChatModel
import LSMTree

/// What the codes of an account are compared with.
package struct SecondFactorSecret: Sendable {
    package let bytes: [UInt8]
    /// Which of the account's secrets it is.
    package let number: UInt64
    package let spareHashes: [[UInt8]]
    /// A repair could not tell the secret, and nobody knows these bytes.
    package let isLost: Bool
}

/// Who has a second factor, and who needs one.
package struct SecondFactorQueries<View: RowView>: FeatureQueries {
    let chat: ChatQueries<View>

    /// The secret of an account; nil while its second factor is off.
    package func secret(of user: UserID) throws -> SecondFactorSecret? {
        let row = try SecondFactorRow.read(view, user)
        return row.isOn
            ? SecondFactorSecret(
                bytes: row.secret, number: row.secretNumber, spareHashes: row.spareHashes,
                isLost: row.isLost) : nil
    }

    /// What the rows tell a user about their second factor.
    package func state(of user: UserID) throws -> SecondFactorView {
        let row = try SecondFactorRow.read(view, user)
        var shown = SecondFactorView()
        (shown.isOn, shown.spareCodesLeft) = (row.isOn, row.spareHashes.count)
        shown.isRequired = try isRequired(of: user)
        return shown
    }

    /// What the operators have chosen.
    package func requirement() throws -> SecondFactorRequirement {
        .init(stored: try view.row(.meta, ShardTable.secondFactorRequired.key()) ?? 0)
    }

    /// Whether an account may do nothing but set up a second factor. The rows decide this, and not
    /// a restricted kind of token, so older tokens are covered too.
    package func isMissing(for user: UserID) throws -> Bool {
        try isRequired(of: user) && !SecondFactorRow.read(view, user).isOn
    }

    private func isRequired(of user: UserID) throws -> Bool {
        let requirement = try self.requirement()
        if requirement == .nobody { return false }
        let account = try chat.account(user)
        return account.kind == .password && (requirement == .all || account.isOperator)
    }
}

extension SecondFactorRequirement {
    /// An unknown number counts as the strictest.
    init(stored: UInt64) { self = Self(rawValue: UInt8(clamping: stored)) ?? .all }
}
