import Bytes
import ChatModel
import LSMTree

/// Wrong codes in a row, and the pause that they bring.
struct WrongCodes: Equatable {
    /// So many bring the first pause.
    private static let freeCount: UInt64 = 5

    var count: UInt64 = 0
    var lastMs: Milliseconds = 0

    /// How long no code is looked at. The pause doubles from half a minute to about 17 hours.
    func pauseMs(at nowMs: Milliseconds) -> Milliseconds? {
        guard count >= Self.freeCount, lastMs <= nowMs else { return nil }
        let lengthMs: Milliseconds = 30_000 << min(count - Self.freeCount, 11)
        return nowMs - lastMs < lengthMs ? lengthMs - (nowMs - lastMs) : nil
    }

    mutating func add(at nowMs: Milliseconds) { (count, lastMs) = (count &+ 1, nowMs) }
}

/// The second factor of an account. The row stays when the factor is turned off, so that a restore
/// learns of that and revives no code.
struct SecondFactorRow: StoredRow, PortableRecord {
    private static let usedStepsMax: Int = 8

    /// Counts the secrets that the account has had.
    var secretNumber: UInt64 = 0
    /// Empty while the factor is off.
    var secret: [UInt8] = []
    var spareHashes: [[UInt8]] = []
    /// The time steps that were used last. One highest step would be simpler, but a wrong clock
    /// could put it years ahead.
    var usedSteps: [UInt64] = []
    /// The wrong codes since the last right one.
    var wrong = WrongCodes()
    /// Those that tried to turn the factor off, from level 5 on. Whoever may try that
    /// can also change the password, so only an operator's reset forgives them.
    var wrongToTurnOff = WrongCodes()

    var isOn: Bool { !secret.isEmpty }
    /// A repair has put random bytes in the place of the secret, more than that of an app has.
    var isLost: Bool { secret.count == 32 }

    /// Uses a code up; counts a failure and returns false if it is wrong or used.
    mutating func use(_ proof: SecondFactorChange.Proof, at nowMs: Milliseconds) -> Bool {
        switch proof {
        // A code also uses up the two before it, which may still be in time.
        case .step(let step, secretNumber) where !usedSteps.contains(where: { $0 &- step <= 2 }):
            usedSteps = usedSteps.suffix(Self.usedStepsMax - 1) + [step]
        case .hash(let hash) where spareHashes.contains(hash):
            spareHashes.removeAll { $0 == hash }
        default:
            wrong.add(at: nowMs)
            return false
        }
        wrong = WrongCodes()
        return true
    }

    mutating func turnOff() { self = SecondFactorRow(secretNumber: secretNumber) }

    static var blank: Self { Self() }

    mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        coder.show(["isOn": isOn])
        try coder.field("secretNumber", &secretNumber)
        try coder.field("secret", &secret, shown: \.asSecret)
        try coder.field(
            "spareCodes", &spareHashes, as: .list(max: SecondFactorChange.spareCount),
            shown: \.count.asField)
        try coder.field("usedSteps", &usedSteps, as: .list(max: Self.usedStepsMax))
        try coder.field("failures", &wrong.count)
        try coder.field("failedAtMs", &wrong.lastMs, shown: \.asTime)
        try coder.field(
            "failuresToTurnOff", &wrongToTurnOff.count, as: .trailing, shown: \.unlessZero)
        if wrongToTurnOff.count > 0 { try coder.field(&wrongToTurnOff.lastMs) }
    }

    static func key(_ user: UserID) -> [UInt8] { KeySchema.key(user, .secondFactor) }

    static func read(_ view: some RowView, _ user: UserID) throws -> SecondFactorRow {
        try view.row(.accounts, key(user)) ?? SecondFactorRow()
    }
}
