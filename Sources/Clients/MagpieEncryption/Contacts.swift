internal import ChatModel
internal import EncryptionCore
internal import Platform

/// Safety numbers, and what a verified person may be given.
struct Contacts: Sendable {
    let memory: Memory
    let server: any KeyServer
    let device: Device
    let keyEpochs: KeyEpochs
    let watch: IdentityWatch
    let random: any RandomSource

    /// The number of the pin, since messages are encrypted for that. The server's present word
    /// could be true while the pin is false.
    func safetyNumber(with user: UserID) async throws -> (digits: String, pin: PublicIdentity) {
        let own = try await device.unlocked().keys
        if memory.read({ $0.pins[user] }) == nil {
            let seen = try await watch.identities(of: [user])
            memory.change(.pins) { $0.pins.merge(seen) { pin, _ in pin } }
            try await memory.save()
        }
        guard let pin = memory.read({ $0.pins[user] }) else {
            preconditionFailure("a pin is never removed")
        }
        let digits = SafetyNumber.of(
            .init(user: own.user, identity: own.identity), .init(user: user, identity: pin))
        return (digits, pin)
    }

    func verify(_ user: UserID, safetyNumber theirs: String) async throws {
        let (digits, pin) = try await safetyNumber(with: user)
        try SafetyNumber.require(theirs, toBe: digits)
        memory.change(.pins) { if $0.pins[user] == pin { $0.verified.insert(user) } }
        try await memory.save()
    }

    /// Wraps for a verified pin the keys of those key epochs that list its person. Returns how
    /// many.
    func shareKeys(with user: UserID, in id: ConversationID) async throws -> Int {
        guard let pin = memory.read({ $0.verified.contains(user) ? $0.pins[user] : nil }) else {
            throw ServiceError(
                .permissionDenied, "compare safety numbers with this user first, and call verify")
        }
        let (history, receiver) = (
            try await keyEpochs.reload(id), KeyEpochRecord.Member(user: user, identity: pin)
        )
        // The key epochs that list their new keys must stay closed to the ones before.
        guard try await watch.identities(of: [user])[user] == pin,
            !memory.isReplaced(pin.bytes, of: user)
        else {
            throw ServiceError(
                .permissionDenied,
                "this user has replaced the keys that were verified: see questions(in:)")
        }
        var keys: [SharedKeys.Key] = []
        for keyEpoch in history.valid {
            // The server takes only keys of key epochs that list both.
            guard keyEpoch.record.identity(of: user) != nil,
                keyEpoch.record.identity(of: memory.user) != nil,
                let key = keyEpochs.key(of: keyEpoch, in: history)
            else { continue }
            let wrapped = try keyEpoch.wrap(key, for: receiver, random: random)
            keys.append(SharedKeys.Key(keyEpoch: keyEpoch.record.number, key: wrapped))
        }
        for start in stride(from: 0, to: keys.count, by: SharedKeys.countMax) {
            let part = Array(keys[start...].prefix(SharedKeys.countMax))
            try await server.post(SharedKeys(user: user, keys: part), in: id)
        }
        return keys.count
    }
}

extension SafetyNumber {
    /// Throws unless a number that somebody has told has these digits.
    static func require(_ theirs: String, toBe digits: String) throws {
        guard digits.filter(\.isNumber) == theirs.filter({ !$0.isWhitespace }) else {
            throw ServiceError(
                .conflict, field: "safetyNumber", "is not the one that this device has")
        }
    }
}
