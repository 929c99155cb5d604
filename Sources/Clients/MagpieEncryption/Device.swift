internal import ChatModel
internal import EncryptionCore
internal import MagpieClient
internal import Platform
internal import Synchronization

/// The user's own keys on this device, and whether they are still the account's newest.
final class Device: Sendable {
    private struct State {
        /// What the last comparison with the account's newest key backup has found.
        var isUnlocked: Bool
        var isCompared = false
    }

    private let memory: Memory
    private let server: any KeyServer
    private let watch: IdentityWatch
    private let random: any RandomSource
    private let state: Mutex<State>
    private let turns = Turns<UserID>()

    init(
        _ memory: Memory, _ server: any KeyServer, _ watch: IdentityWatch, random: any RandomSource
    ) {
        self.memory = memory
        self.server = server
        self.watch = watch
        self.random = random
        state = Mutex(State(isUnlocked: memory.read { !$0.ownKeys.isEmpty }))
    }

    /// As far as the device knows without asking.
    var seemsUnlocked: Bool { state.withLock { $0.isUnlocked } }

    /// The next use of the keys compares them with the server's again.
    func doubt() { state.withLock { $0.isCompared = false } }

    /// The keys to write with. Throws `locked` unless they are the account's newest.
    func unlocked() async throws -> OwnKeys {
        try await turns.take(memory.user) {
            guard let own = memory.read(\.ownKeys.first) else { throw ChatError.noKeys }
            if !state.withLock({ exchange(&$0.isCompared, with: true) }) {
                do {
                    let isUnlocked = try await compare(own)
                    state.withLock { $0.isUnlocked = isUnlocked }
                } catch {
                    doubt()
                    throw error
                }
            }
            guard seemsUnlocked else { throw ChatError.keysReplaced }
            return own
        }
    }

    private func compare(_ own: OwnKeys) async throws -> Bool {
        let newest = try await watch.own().first
        // A restore has brought these keys back, if they are the newest. A thief may have them.
        if memory.isReplaced(own.stored.identity, of: memory.user) { return false }
        if let newest, !isEarlier(newest) {
            let opened = try? OwnKeys(newest, of: memory.user, secret: own.secret)
            return opened?.keys.identity == own.keys.identity
        }
        // The server was restored, or a crash came between storing and posting. Nothing on it is
        // encrypted for the identities in between, so they need not come back.
        var stored = own.stored
        stored.version = (newest?.version ?? 0) &+ 1
        try await post(stored)
        return true
    }

    private func post(_ stored: OwnIdentity) async throws {
        try await server.post(stored)
        memory.changeSeen(of: memory.user) { $0.note(stored.identity) }
        try? await memory.save()
    }

    private func isEarlier(_ stored: OwnIdentity) -> Bool {
        memory.isReplaced(stored.identity, of: memory.user)
            || memory.read {
                $0.ownKeys.dropFirst().contains { $0.stored.identity == stored.identity }
            }
    }

    /// Makes and posts a new identity, and returns its recovery phrase. With `isFirst`, the account
    /// must have none.
    func makeKeys(isFirst: Bool) async throws -> String {
        try await turns.take(memory.user) {
            let newest = try await watch.own().first
            let before = memory.read { ($0.ownKeys, $0.owesRenewals) }
            guard !isFirst || (newest == nil && before.0.isEmpty) else {
                throw ServiceError(.conflict, "encryption is set up already: unlock this device")
            }
            let keys = PrivateIdentity(user: memory.user, random: random)
            let secret = random.bytes(RecoveryPhrase.secretBytes)
            let stored = OwnIdentity(
                version: (newest?.version ?? 0) &+ 1, identity: keys.identity.bytes,
                backup: keys.backup(secret: secret, earlier: before.0.map(\.secret), random: random)
            )
            let own = try OwnKeys(stored, of: memory.user, secret: secret)
            memory.change(.device) { ($0.ownKeys, $0.owesRenewals) = ([own] + before.0, !isFirst) }
            doubt()
            do {
                try await memory.save()
                try await post(stored)
            } catch let error as ServiceError
                where ![.unavailable, .noQuorum, .internal].contains(error.code)
            {
                // The keys are certainly not the account's. After any other failure they may be.
                memory.change(.device) { ($0.ownKeys, $0.owesRenewals) = before }
                try await memory.save()
                throw error
            }
            state.withLock { $0.isUnlocked = true }
            return RecoveryPhrase.words(of: secret)
        }
    }

    /// Keeps all identities that a phrase opens, itself or through the earlier secrets in a backup.
    /// The device stays locked if the newest is not among them.
    func learn(_ phrase: String) async throws {
        guard let secret = try? RecoveryPhrase.secret(of: phrase) else {
            throw ServiceError.invalid("phrase", "is not twelve words that belong together")
        }
        try await turns.take(memory.user) {
            let stored = try await watch.own()
            func open(_ secret: [UInt8]) -> OwnKeys? {
                stored.lazy.compactMap { try? OwnKeys($0, of: self.memory.user, secret: secret) }
                    .first
            }
            guard let opened = open(secret) else {
                throw ServiceError(
                    .permissionDenied, field: "phrase", "opens no key backup of this account")
            }
            let found = [opened] + opened.earlierSecrets.compactMap(open)
            let isNewest = opened.stored == stored.first && !isEarlier(opened.stored)
            memory.change(.device) {
                $0.ownKeys = Self.merge(found, $0.ownKeys, isNewest: isNewest)
            }
            state.withLock { $0 = State(isUnlocked: $0.isUnlocked || isNewest) }
            try await memory.save()
        }
    }

    /// Orders identities by what their backups prove, and by the server's word only where they
    /// prove nothing. Otherwise the server could make a device go back to keys that were stolen.
    private static func merge(_ found: [OwnKeys], _ known: [OwnKeys], isNewest: Bool) -> [OwnKeys] {
        let first = found[0]
        let isEarlier = known.contains { $0.earlierSecrets.contains(first.secret) }
        let isLater = known.first.map { first.earlierSecrets.contains($0.secret) } ?? true
        var secrets: Set<[UInt8]> = []
        return (isLater || (isNewest && !isEarlier) ? found + known : known + found)
            .filter { secrets.insert($0.secret).inserted }
    }
}

extension ChatError {
    static let noKeys = ChatError(
        code: "locked", detail: "this device has no keys: call setUpEncryption, or unlock")
    static let keysReplaced = ChatError(
        code: "locked",
        detail: "the keys of this device were replaced: unlock it with the newest phrase, "
            + "or call replaceKeys")
}
