internal import ChatModel
internal import EncryptionCore
internal import MagpieClient
internal import Platform
internal import Synchronization

/// Decides who gets a conversation's keys: it asks, renews, and carries out what the user says
/// about members. One task at a time works on each conversation.
final class Keeper: Sendable {
    /// What a message is encrypted and signed with.
    struct Pen {
        let keyEpoch: ValidKeyEpoch
        let key: [UInt8]
        let own: PrivateIdentity
    }

    /// What holds until the conversation can be written to again.
    private struct Notes {
        /// Members whom the user has added or approved, and whom no trusted key epoch lists yet.
        var agreed: Set<UserID> = []
        /// The key epoch that the server has called stale.
        var staleHash: [UInt8]?
        /// The members whose key epoch was waited for in vain.
        var awaited: [UserID] = []
    }

    /// Other members may renew at the same moment, but not this often in a row.
    private static let roundsMax = 12
    /// Whoever adds a member posts the key epoch a moment later. A send waits so long for it.
    private static let admissionWaits: [Duration] = [.milliseconds(250), .seconds(1), .seconds(2)]

    private let memory: Memory
    private let server: any KeyServer
    private let device: Device
    private let keyEpochs: KeyEpochs
    private let surveyor: Surveyor
    private let random: any RandomSource
    private let notes = Mutex<[ConversationID: Notes]>([:])
    private let turns = Turns<ConversationID>()

    init(
        _ memory: Memory, _ server: any KeyServer, _ device: Device, _ keyEpochs: KeyEpochs,
        _ surveyor: Surveyor, random: any RandomSource
    ) {
        self.memory = memory
        self.server = server
        self.device = device
        self.keyEpochs = keyEpochs
        self.surveyor = surveyor
        self.random = random
    }

    // MARK: Before writing and reading

    func isEncrypted(_ id: ConversationID) async throws -> Bool {
        try await turns.take(id) { try await surveyor.isEncrypted(id) }
    }

    /// All seven steps. Returns nil for a plain conversation.
    func pen(for id: ConversationID) async throws -> Pen? {
        try await turns.take(id) { try await surveyor.isEncrypted(id) ? settle(id) : nil }
    }

    /// Brings pins and people up to date for a reader, whom no question and no refusal holds up.
    func review(_ id: ConversationID) async throws {
        do {
            _ = try await turns.take(id) { try await survey(id) }
        } catch let error as ServiceError where !error.isPassing {}
    }

    func noteStale(_ hash: [UInt8], in id: ConversationID) {
        notes.withLock { $0[id, default: Notes()].staleHash = hash }
        surveyor.forget(id)
    }

    private func survey(_ id: ConversationID) async throws -> Surveyor.Survey {
        let survey = try await surveyor.survey(id, agreed: notes.withLock { $0[id]?.agreed ?? [] })
        try await memory.save()
        return survey
    }

    private func settle(_ id: ConversationID, mayBegin: Bool = false) async throws -> Pen {
        var waits = Self.admissionWaits[...]
        var backoff = Backoff(base: .milliseconds(50), cap: .seconds(2), seed: random.word())
        var failure: any Error = ChatError.keysReplaced
        for _ in 0..<Self.roundsMax {
            let (own, survey) = (try await device.unlocked().keys, try await survey(id))
            if let obstacle = survey.obstacle {
                surveyor.forget(id)
                throw obstacle
            }
            guard mayBegin || !survey.history.valid.isEmpty else {
                surveyor.forget(id)
                throw ChatError.encryptionUndone
            }
            if survey.members[own.user] != own.identity {
                device.doubt()
            } else if case .ask(let users) = survey.step {
                guard mayBeAdmitted(users, survey, in: id), let wait = waits.popFirst() else {
                    notes.withLock { $0[id, default: Notes()].awaited = users }
                    // Nothing tells of new identities, so the next try must look again.
                    surveyor.forget(id)
                    throw ChatError.needsApproval(of: users)
                }
                await server.pause(wait)
            } else {
                do {
                    let pen = try await pen(survey, in: id, as: own)
                    notes.withLock { $0[id] = nil }
                    return pen
                } catch let error as ServiceError where error.code == .staleKeyEpoch {
                    failure = error
                    await server.pause(backoff.next())
                }
            }
            surveyor.forget(id)
        }
        throw failure
    }

    private func mayBeAdmitted(
        _ users: [UserID], _ survey: Surveyor.Survey, in id: ConversationID
    ) -> Bool {
        guard let newest = survey.history.valid.last else { return false }
        return notes.withLock { $0[id]?.awaited } != users
            && users.allSatisfy { newest.record.identity(of: $0) == nil }
    }

    /// Steps 6 and 7.
    private func pen(
        _ survey: Surveyor.Survey, in id: ConversationID, as own: PrivateIdentity
    ) async throws -> Pen {
        let newest = survey.history.valid.last
        if survey.step == .write, let newest, newest.hash != notes.withLock({ $0[id]?.staleHash }),
            let key = keyEpochs.key(of: newest, in: survey.history)
        {
            return Pen(keyEpoch: newest, key: key, own: own)
        }
        return try await renew(id, after: newest, for: survey.members, as: own)
    }

    private func renew(
        _ id: ConversationID, after newest: ValidKeyEpoch?, for members: [UserID: PublicIdentity],
        as own: PrivateIdentity
    ) async throws -> Pen {
        defer { surveyor.forget(id) }
        let key = random.bytes(ValidKeyEpoch.keyBytes)
        let next: ValidKeyEpoch
        let wrapped: [[UInt8]]
        do {
            next = try ValidKeyEpoch(after: newest, in: id, key: key, members: members, signer: own)
            wrapped = try next.record.members.map { try next.wrap(key, for: $0, random: random) }
        } catch {
            throw ServiceError(.conflict, "no key epoch can follow what the server sent (\(error))")
        }
        try await server.post(KeyEpoch(record: next.record.bytes, keys: wrapped), in: id)
        memory.noteEncryption(in: id)
        memory.changeTrust(in: id) { trust, _ in trust.trust(next) }
        try await memory.save()
        return Pen(keyEpoch: next, key: key, own: own)
    }

    // MARK: What the user says

    /// Turns encryption on for `expected` and the user; with nil, for those whom the server names.
    func encrypt(_ id: ConversationID, for expected: Set<UserID>?) async throws {
        try await turns.take(id) {
            let own = try await device.unlocked().keys
            let view = try await server.conversation(id)
            var members = try await surveyor.members(of: view)
            let strangers = members.keys.filter {
                $0 != own.user && expected?.contains($0) == false
            }
            guard strangers.isEmpty else {
                throw ServiceError(
                    .conflict, field: "members", "the conversation also has \(strangers.sorted())")
            }
            if view.keyEpoch == nil, memory.read({ $0.conversations[id] }) == nil {
                members[own.user] = own.identity
                if try await begin(id, for: members, as: own) { return }
            }
            memory.noteEncryption(in: id)
            if view.keyEpoch == nil { agree(to: expected ?? [], in: id) }
            surveyor.forget(id)
            _ = try await settle(id, mayBegin: true)
        }
    }

    /// Posts a conversation's first key epoch. A refusal leaves the conversation plain on this
    /// device too. Returns false if another member was quicker.
    private func begin(
        _ id: ConversationID, for members: [UserID: PublicIdentity], as own: PrivateIdentity
    ) async throws -> Bool {
        let pins = memory.read(\.pins)
        let changed = members.filter { user, identity in
            user != own.user
                && (pins[user] ?? identity != identity
                    || memory.isReplaced(identity.bytes, of: user))
        }
        guard changed.isEmpty else { throw ChatError.needsApproval(of: changed.keys.sorted()) }
        for (user, identity) in members { memory.pin(identity, for: user) }
        do {
            _ = try await renew(id, after: nil, for: members, as: own)
            return true
        } catch let error as ServiceError where error.code == .staleKeyEpoch {
            if try await server.conversation(id).keyEpoch == nil { throw error }
            return false
        }
    }

    /// What step 5 asks about. Before a conversation is encrypted, that can only be new keys.
    func questions(in id: ConversationID) async throws -> [ChatQuestion] {
        try await turns.take(id) {
            let own = try await device.unlocked().keys
            let me = KeyEpochRecord.Member(user: own.user, identity: own.identity)
            surveyor.forget(id)
            let isEncrypted = try await surveyor.isEncrypted(id)
            let members =
                try await isEncrypted
                ? survey(id).members : surveyor.members(of: server.conversation(id))
            let (pins, people) = memory.read { ($0.pins, $0.conversations[id]?.trust.people ?? []) }
            return members.sorted { $0.key < $1.key }.compactMap { user, identity in
                let isNew = isEncrypted && !people.contains(user)
                let isReplaced = memory.isReplaced(identity.bytes, of: user)
                let hasNewKeys = isReplaced || pins[user] ?? identity != identity
                guard user != own.user, isNew || hasNewKeys else { return nil }
                let member = KeyEpochRecord.Member(user: user, identity: identity)
                return ChatQuestion(
                    isNewMember: isNew,
                    hasJoinedWhileAway: isNew
                        && keyEpochs.known(in: id)?.hasJoinedWhileAway(user) == true,
                    hasNewKeys: hasNewKeys, hasReplacedKeys: isReplaced,
                    safetyNumber: SafetyNumber.of(me, member), room: id, member: member)
            }
        }
    }

    /// Accepts exactly what the questions showed, and renews where no other question is left.
    func approve(_ questions: [ChatQuestion]) async throws {
        if let question = questions.first(where: \.hasReplacedKeys) {
            throw ServiceError(
                .conflict,
                "the server offers keys that \(question.user) had replaced: wait until their new "
                    + "keys are back, or call approve(_:safetyNumber:)")
        }
        try await accept(questions)
    }

    /// Accepts even keys that were replaced, since their owner has vouched for them.
    func approve(_ question: ChatQuestion, safetyNumber theirs: String) async throws {
        try SafetyNumber.require(theirs, toBe: question.safetyNumber)
        memory.changeSeen(of: question.member.user) { $0.accept(question.member.identity.bytes) }
        try await accept([question])
    }

    private func accept(_ questions: [ChatQuestion]) async throws {
        for (id, asked) in Dictionary(grouping: questions, by: \.room) {
            try await turns.take(id) {
                for question in asked where question.hasNewKeys {
                    memory.pin(question.member.identity, for: question.member.user)
                }
                surveyor.forgetAll()
                try await memory.save()
                guard memory.hasSeenEncryption(in: id) else { return }
                agree(to: Set(asked.filter(\.isNewMember).map(\.member.user)), in: id)
                try await settleUnlessAsked(id)
            }
        }
    }

    func add(_ user: UserID, to id: ConversationID) async throws {
        try await turns.take(id) {
            let isEncrypted = try await surveyor.isEncrypted(id)
            // A locked device could add somebody, but not let them in.
            if isEncrypted { _ = try await device.unlocked() }
            // The same call would take a present member's role away.
            if try await !server.conversation(id).members.contains(where: { $0.user == user }) {
                try await server.add(user, to: id)
            }
            guard isEncrypted else { return }
            agree(to: [user], in: id)
            try await settleUnlessAsked(id)
        }
    }

    func remove(_ user: UserID, from id: ConversationID) async throws {
        try await turns.take(id) {
            let isEncrypted = try await surveyor.isEncrypted(id) && user != memory.user
            if isEncrypted {
                // A key epoch from before this person came would make the device forget the
                // removal, so those that exist are followed first.
                surveyor.forget(id)
                _ = try? await survey(id)
                notes.withLock { _ = $0[id]?.agreed.remove(user) }
                memory.changeTrust(in: id) { trust, _ in trust.remove(user) }
                surveyor.forget(id)
                try await memory.save()
            }
            try await server.remove(user, from: id)
            surveyor.forget(id)
            if isEncrypted { try await settleUnlessAsked(id) }
        }
    }

    /// Allows plain text again where the server shows no encryption any more.
    func allowPlainText(in id: ConversationID) async throws {
        try await turns.take(id) {
            guard try await server.conversation(id).keyEpoch == nil else {
                throw ServiceError(.conflict, "the conversation is encrypted, and stays so")
            }
            guard memory.hasSeenEncryption(in: id) else { return }
            memory.change(.conversation(id)) { $0.conversations[id]?.isPlainAgain = true }
            surveyor.forget(id)
            try await memory.save()
        }
    }

    private func agree(to users: Set<UserID>, in id: ConversationID) {
        notes.withLock { $0[id, default: Notes()].agreed.formUnion(users) }
        memory.changeTrust(in: id) { trust, _ in trust.removed.subtract(users) }
        surveyor.forget(id)
    }

    /// Renews at once. A question that is left, or a locked device, is for the next send to report.
    private func settleUnlessAsked(_ id: ConversationID) async throws {
        do {
            _ = try await settle(id)
        } catch is ChatError {}
    }
}

extension ChatError {
    private static let approvalCode = "needs_approval"

    static let encryptionUndone = ChatError(
        code: approvalCode,
        detail: "the server no longer shows this conversation as encrypted: "
            + "call encrypt, or writeWithoutEncryption")

    static func needsApproval(of users: [UserID]) -> ChatError {
        let names = users.map(\.description).joined(separator: ", ")
        return ChatError(
            code: approvalCode,
            detail: "these members are new or have new keys, see questions(in:): \(names)")
    }
}
