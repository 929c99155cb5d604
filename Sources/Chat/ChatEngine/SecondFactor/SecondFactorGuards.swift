import ChatModel
import LSMTree

// A restore, a rollback or a repair must not leave an account with its password alone.

extension Guard {
    static var secondFactor: Guard {
        Guard(ifLost: .denied { try $0.lockSecondFactor() }) {
            try $0.decoded(absent: SecondFactorRow())?.follow()
        }
    }

    static var needForSecondFactor: Guard {
        Guard(ifLost: .denied { try $0.requireSecondFactor() }) {
            try $0.decoded(absent: UInt64(0))?.keepNeedForSecondFactor()
        }
    }
}

extension Difference<SecondFactorRow> {
    /// The newer row holds as a whole.
    fileprivate func follow() throws {
        guard newer.secretNumber >= older.secretNumber, !(newer.isLost && older.isOn) else {
            return
        }
        var row = newer
        // The release that a rollback returns to must be able to read it.
        if try !rows.level().countsCodesApart { row.wrongToTurnOff = WrongCodes() }
        try keep("second factors") { $0.rows.put(.accounts, key, row) }
    }
}

extension Difference<UInt64> {
    fileprivate func keepNeedForSecondFactor() throws {
        guard newer > older else { return }
        try keep("the need for a second factor") {
            SecondFactorRules($0).require(SecondFactorRequirement(stored: newer))
        }
    }
}

extension Loss {
    /// An account that has lost its password too needs an operator anyway.
    fileprivate func lockSecondFactor() throws -> String? {
        let queries = rows.queries
        var row = try SecondFactorRow.read(queries.view, user)
        guard !row.isOn, !old.lacksSecondFactors, try queries.account(user).kind == .password,
            try isLikely || queries.credential(user) != nil
        else { return nil }
        row = SecondFactorRow(secretNumber: row.secretNumber &+ 1, secret: secret)
        try rows.change(rows.shard(of: user)) { $0.rows.put(.accounts, key, row) }
        return "perhaps second factors. These accounts cannot sign in until "
            + "'magpie admin user remove-second-factor'"
    }

    /// A server on which nobody has a second factor has hardly required one.
    fileprivate func requireSecondFactor() throws -> String? {
        guard isAbsent || isLikely, !old.lacksSecondFactors else { return nil }
        var isUsed = isLikely
        let view = rows.queries.view
        try rows.scanPartitions(.accounts) {
            if try SecondFactorRow.read(view, $0).isOn { isUsed = true }
        }
        guard isUsed else { return nil }
        try rows.change(ShardMap.meta) { SecondFactorRules($0).require(.all) }
        return "who needs a second factor: everybody does, until 'magpie admin settings' says "
            + "otherwise"
    }
}
