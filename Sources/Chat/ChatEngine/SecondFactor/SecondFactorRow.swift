import Bytes
import ChatModel
import LSMTree

/// The second factor of an account. The row stays when the factor is turned off, so that a restore
/// learns of that and revives no code.
struct SecondFactorRow: StoredRow {
    /// So many wrong codes in a row bring the first pause.
    private static let freeFailures: UInt64 = 5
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
    var failures: UInt64 = 0
    var failedAtMs: Milliseconds = 0

    var isOn: Bool { !secret.isEmpty }

    /// How long no code is looked at. The pause doubles from half a minute to about 17 hours.
    func pauseMs(at nowMs: Milliseconds) -> Milliseconds? {
        guard failures >= Self.freeFailures, failedAtMs <= nowMs else { return nil }
        let lengthMs: Milliseconds = 30_000 << min(failures - Self.freeFailures, 11)
        return nowMs - failedAtMs < lengthMs ? lengthMs - (nowMs - failedAtMs) : nil
    }

    /// Uses a code up; counts a failure and returns false if it is wrong or used.
    mutating func use(_ proof: SecondFactorChange.Proof, at nowMs: Milliseconds) -> Bool {
        switch proof {
        // A code also uses up the two before it, which may still be in time.
        case .step(let step, secretNumber) where !usedSteps.contains(where: { $0 &- step <= 2 }):
            usedSteps = usedSteps.suffix(Self.usedStepsMax - 1) + [step]
        case .hash(let hash) where spareHashes.contains(hash):
            spareHashes.removeAll { $0 == hash }
        default:
            (failures, failedAtMs) = (failures &+ 1, nowMs)
            return false
        }
        (failures, failedAtMs) = (0, 0)
        return true
    }

    mutating func turnOff() { self = SecondFactorRow(secretNumber: secretNumber) }

    static func read(_ reader: inout ByteReader) throws -> Self {
        SecondFactorRow(
            secretNumber: try reader.readVarint(), secret: try reader.readPrefixedBytes(),
            spareHashes: try reader.readSpareHashes(),
            usedSteps: try (0..<reader.readCount(max: usedStepsMax)).map { _ in
                try reader.readVarint()
            }, failures: try reader.readVarint(), failedAtMs: try reader.readVarint())
    }

    func write(to writer: inout ByteWriter) {
        writer.write(varint: secretNumber)
        writer.write(prefixed: secret)
        writer.write(spareHashes: spareHashes)
        writer.write(varint: UInt64(usedSteps.count))
        for number in usedSteps + [failures, failedAtMs] { writer.write(varint: number) }
    }
}

extension RowView {
    func secondFactor(_ user: UserID) throws -> SecondFactorRow {
        try row(.accounts, KeySchema.secondFactor(user)) ?? SecondFactorRow()
    }
}
