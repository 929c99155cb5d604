import ChatModel
import LSMTree

/// The rules of the second factor. A wrong code is the one refusal that writes a row: its count.
extension Applier {
    mutating func perform(_ change: SecondFactorChange, of user: UserID) throws -> CommandResult {
        var row = try rows.secondFactor(user)
        var result = CommandResult.done
        switch change {
        case .turnOn(let secret, let step, let hashes, let device):
            // The spare codes were made for the request, so equal ones are the same request.
            if row.isOn, row.spareHashes == hashes { return .done }
            guard !row.isOn else {
                throw ServiceError(.conflict, "the second factor is on already")
            }
            try requirePassword(rows.account(user), of: user, at: device)
            row = SecondFactorRow(
                secretNumber: row.secretNumber &+ 1, secret: secret, spareHashes: hashes,
                usedSteps: [step])
            try signOut(user, keeping: device)
        case .signIn(let proof, let device, let name):
            if try rows.get(.accounts, KeySchema.device(user, device)) != nil { return .done }
            result =
                try use(proof, &row)
                ? try addDevice(user, device, name: name) : .refused(.wrongCode)
        case .turnOff(let proof):
            guard row.isOn else { return .done }
            try requireNoPause(after: row.wrongToTurnOff, orHave: "an operator reset the password")
            if try use(proof, &row) {
                row.turnOff()
            } else {
                if level.countsCodesApart { row.wrongToTurnOff.add(at: stampMs) }
                result = .refused(.wrongCode)
            }
        case .remove:
            guard row.isOn else { return .done }
            row.turnOff()
            try signOut(user)
        }
        rows.put(.accounts, KeySchema.secondFactor(user), row)
        return result
    }

    /// Ends the pause that somebody has caused who knew the old password.
    func forgiveWrongCodes(of user: UserID, isReset: Bool) throws {
        if old.lacksSecondFactors { return }
        let before = try rows.secondFactor(user)
        var row = before
        row.wrong = WrongCodes()
        if isReset { row.wrongToTurnOff = WrongCodes() }
        if row != before { rows.put(.accounts, KeySchema.secondFactor(user), row) }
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
            .rateLimited, "code: too many were wrong; wait, or have \(remedy)",
            retryAfterMs: pauseMs)
    }
}
