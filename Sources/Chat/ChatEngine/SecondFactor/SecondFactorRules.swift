import ChatModel
import LSMTree

/// The rules of the second factor. A wrong code is the one refusal that writes a row: its count.
struct SecondFactorRules: Rules {
    let applier: Applier

    func turnOn(_ row: SecondFactorRow, for user: UserID, at device: DeviceID) throws {
        let before = try SecondFactorRow.read(rows, user)
        // The spare codes were made for the request, so equal ones are the same request.
        if before.isOn, before.spareHashes == row.spareHashes { return }
        guard !before.isOn else { throw ServiceError(.conflict, "the second factor is on already") }
        try AccountRules(applier).requirePassword(rows.account(user), of: user, at: device)
        var row = row
        row.secretNumber = before.secretNumber &+ 1
        try AccountRules(applier).signOut(user, keeping: device)
        rows.put(.accounts, SecondFactorRow.key(user), row)
    }

    func signIn(_ user: UserID, _ proof: SecondFactorChange.Proof, _ device: DeviceID, name: String)
        throws -> CommandResult
    {
        if try rows.get(.accounts, KeySchema.device(user, device)) != nil { return .done }
        var row = try SecondFactorRow.read(rows, user)
        let isRight = try use(proof, &row)
        if isRight { try UserRules(applier).addDevice(user, device, name: name) }
        rows.put(.accounts, SecondFactorRow.key(user), row)
        return isRight ? .done : .refused(.wrongCode)
    }

    func turnOff(_ user: UserID, _ proof: SecondFactorChange.Proof) throws -> CommandResult {
        var row = try SecondFactorRow.read(rows, user)
        guard row.isOn else { return .done }
        try requireNoPause(after: row.wrongToTurnOff, orHave: "an operator reset the password")
        let isRight = try use(proof, &row)
        if isRight {
            row.turnOff()
        } else if level.countsCodesApart {
            row.wrongToTurnOff.add(at: stampMs)
        }
        rows.put(.accounts, SecondFactorRow.key(user), row)
        return isRight ? .done : .refused(.wrongCode)
    }

    func remove(of user: UserID) throws {
        var row = try SecondFactorRow.read(rows, user)
        guard row.isOn else { return }
        row.turnOff()
        try AccountRules(applier).signOut(user)
        rows.put(.accounts, SecondFactorRow.key(user), row)
    }

    /// Ends the pause that somebody has caused who knew the old password.
    func forgiveWrongCodes(of user: UserID, isReset: Bool) throws {
        if old.lacksSecondFactors { return }
        let before = try SecondFactorRow.read(rows, user)
        var row = before
        row.wrong = WrongCodes()
        if isReset { row.wrongToTurnOff = WrongCodes() }
        if row != before { rows.put(.accounts, SecondFactorRow.key(user), row) }
    }

    func require(_ requirement: SecondFactorRequirement) {
        rows.put(.meta, ShardTable.secondFactorRequired.key(), UInt64(requirement.rawValue))
    }

    private func use(_ proof: SecondFactorChange.Proof, _ row: inout SecondFactorRow) throws -> Bool
    {
        guard row.isOn else { throw ServiceError.wrongCode }
        try requireNoPause(after: row.wrong, orHave: "the password changed")
        return row.use(proof, at: stampMs)
    }

    private func requireNoPause(after wrong: WrongCodes, orHave remedy: String) throws {
        guard let pauseMs = wrong.pauseMs(at: stampMs) else { return }
        throw ServiceError(
            .rateLimited, field: "code", "too many were wrong; wait, or have \(remedy)",
            reason: "too_many_codes",
            retryAfterMs: pauseMs)
    }
}
