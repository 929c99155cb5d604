internal import ChatModel
internal import EncryptionCore
internal import Synchronization

/// Runs the steps before writing up to their decision, and keeps the result until something happens
/// that could change it. Callers hold the conversation's turn in ``Keeper``.
final class Surveyor: Sendable {
    static let notAMember: ServiceError = ServiceError(.permissionDenied, "you are not a member")

    /// What the server claims of an encrypted conversation, and what follows from it.
    struct Survey: Sendable {
        let history: KeyEpochs.History
        let members: [UserID: PublicIdentity]
        /// Why nothing can be written. `members` then has only those of the newest key epoch.
        let obstacle: ServiceError?
        let step: Trust.Step
    }

    private enum Finding {
        /// Being loaded. If this is gone when the answers have come, they may be out of date.
        case awaited
        case plain
        case encrypted(Survey)
    }

    /// The newest 4,096, for one reader.
    let admissions = AsyncStream.makeStream(
        of: ChatAdmission.self, bufferingPolicy: .bufferingNewest(4_096))
    private let memory: Memory
    private let server: any KeyServer
    private let keyEpochs: KeyEpochs
    private let watch: IdentityWatch
    private let findings = Mutex(Recent<ConversationID, Finding>(capacity: 1_024))

    init(_ memory: Memory, _ server: any KeyServer, _ keyEpochs: KeyEpochs, _ watch: IdentityWatch)
    {
        self.memory = memory
        self.server = server
        self.keyEpochs = keyEpochs
        self.watch = watch
    }

    func forget(_ id: ConversationID) { findings.withLock { $0[id] = nil } }

    func forgetAll() { findings.withLock { $0.removeAll() } }

    /// Asks the server only about a conversation that was never seen encrypted. To send plain text
    /// and wait for the refusal would show the server that text.
    func isEncrypted(_ id: ConversationID) async throws -> Bool {
        if memory.hasSeenEncryption(in: id) { return true }
        if case .plain = findings.withLock({ $0[id] }) { return false }
        findings.withLock { $0[id] = .awaited }
        if try await server.conversation(id).keyEpoch != nil { memory.noteEncryption(in: id) }
        keep(.plain, for: id)
        return memory.hasSeenEncryption(in: id)
    }

    /// Steps 1 to 6, for a conversation that was seen encrypted. What they change is not saved yet.
    func survey(_ id: ConversationID, agreed: Set<UserID>) async throws -> Survey {
        if case .encrypted(let survey) = findings.withLock({ $0[id] }) { return survey }
        findings.withLock { $0[id] = .awaited }
        let history = try await keyEpochs.update(id)
        guard !history.hasInvalid else {
            throw ServiceError(.conflict, "the server has sent a key epoch that is not valid")
        }
        let view = try await server.conversation(id)
        var members = history.valid.last?.members ?? [:]
        var obstacle = view.state.hasLeft ? Self.notAMember : nil
        do {
            if obstacle == nil { members = try await self.members(of: view, after: history.valid) }
        } catch let error as ServiceError where error.code == .conflict {
            // A reader still needs pins and people, for example after the other account's deletion.
            obstacle = error
            members = members.filter { user, _ in view.members.contains { $0.user == user } }
        }
        if let own = memory.read(\.ownKeys.first) {
            memory.pin(own.keys.identity, for: memory.user)
        }
        let (step, admitted) = memory.changeTrust(in: id) { trust, pins in
            trust.decide(
                me: memory.user, keyEpochs: history.valid, members: members, pins: &pins,
                agreed: agreed)
        }
        for admission in admitted {
            admissions.continuation.yield(
                ChatAdmission(
                    conversation: id.description, user: admission.user.description,
                    admittedBy: admission.signer.description))
        }
        let replaced = members.filter { memory.isReplaced($0.value.bytes, of: $0.key) }.keys
        let survey = Survey(
            history: history, members: members, obstacle: obstacle,
            step: replaced.isEmpty ? step : .ask(replaced.sorted()))
        keep(.encrypted(survey), for: id)
        return survey
    }

    private func keep(_ finding: Finding, for id: ConversationID) {
        findings.withLock { if case .awaited = $0[id] { $0[id] = finding } }
    }

    /// The members with their identities. Throws unless all can be listed in a key epoch.
    func members(of view: ConversationView, after keyEpochs: [ValidKeyEpoch] = []) async throws
        -> [UserID: PublicIdentity]
    {
        let users = Set(view.members.map(\.user))
        let countMax = view.kind == .direct ? 2 : KeyEpochRecord.membersMax
        guard users.count <= countMax, view.memberCount <= countMax else {
            throw ServiceError(.conflict, "the conversation has more than \(countMax) members")
        }
        guard users.contains(memory.user) else { throw Self.notAMember }
        return try await watch.identities(of: users.sorted(), after: keyEpochs)
    }
}
