internal import ChatModel
internal import EncryptionCore
internal import Synchronization

/// The key epochs of conversations as the server gives them, checked, and their keys once opened.
final class KeyEpochs: Sendable {
    /// The key epochs of one conversation that concern the user.
    struct History: Sendable {
        /// Ascending.
        var valid: [ValidKeyEpoch] = []
        /// The server has also given a record that is invalid or out of order.
        var hasInvalid = false
        fileprivate var places: [[UInt8]: (index: Int, wrapped: [[UInt8]])] = [:]

        func named(_ hash: [UInt8]) -> ValidKeyEpoch? { places[hash].map { valid[$0.index] } }

        /// Whether somebody's present stay began in key epochs that do not list the user.
        func hasJoinedWhileAway(_ person: UserID) -> Bool {
            guard let last = valid.lastIndex(where: { $0.record.identity(of: person) == nil }),
                last + 1 < valid.count
            else { return false }
            return valid[last + 1].record.number - 1 > valid[last].record.number
        }
    }

    /// A list that goes on beyond this is taken for one without end.
    private static let countMax = 50_000
    /// A reader has one wrapped key from the signer, and at most one from each other member.
    private static let wrappedMax = KeyEpochRecord.membersMax + 1

    private let memory: Memory
    private let server: any KeyServer
    private let histories = Mutex(Recent<ConversationID, History>(capacity: 512))
    private let keys = Mutex(Recent<[UInt8], [UInt8]>(capacity: 4_096))

    init(_ memory: Memory, _ server: any KeyServer) {
        self.memory = memory
        self.server = server
    }

    /// What was loaded last.
    func known(in id: ConversationID) -> History? { histories.withLock { $0[id] } }

    /// Loads what is new. It begins with the newest known key epoch, to notice if that is gone.
    func update(_ id: ConversationID) async throws -> History {
        guard let known = known(in: id), !known.hasInvalid, let newest = known.valid.last else {
            return try await reload(id)
        }
        var page = try await server.keyEpochs(of: id, after: newest.record.number - 1)
        guard page.keyEpochs.first?.record == newest.record.bytes else {
            return try await reload(id)
        }
        page.keyEpochs.removeFirst()
        return try await load(id, onto: known, from: page)
    }

    /// Loads all, which also brings the keys that were shared meanwhile.
    func reload(_ id: ConversationID) async throws -> History {
        try await load(id, onto: History(), from: server.keyEpochs(of: id, after: 0))
    }

    private func load(
        _ id: ConversationID, onto start: History, from first: KeyEpochPage
    ) async throws -> History {
        let checked = known(in: id)?.valid.map { ($0.record.bytes, $0) } ?? []
        let checkedByBytes = Dictionary(checked) { first, _ in first }
        var (history, page, asked) = (start, first, UInt32?.none)
        while true {
            for item in page.keyEpochs {
                let next = checkedByBytes[item.record] ?? (try? ValidKeyEpoch(item.record, in: id))
                guard let next, next.record.number > history.valid.last?.record.number ?? 0 else {
                    history.hasInvalid = true
                    continue
                }
                let wrapped = item.keys.filter { $0.count == WrappedKey.byteCount }
                history.places[next.hash] = (
                    history.valid.count, Array(wrapped.prefix(Self.wrappedMax))
                )
                history.valid.append(next)
            }
            guard history.valid.count <= Self.countMax else {
                throw ServiceError(.tooLarge, "the conversation has too many key epochs")
            }
            guard page.hasMore, let last = history.valid.last?.record.number, last != asked else {
                break
            }
            (page, asked) = (try await server.keyEpochs(of: id, after: last), last)
        }
        histories.withLock { [history] in $0[id] = history }
        return history
    }

    /// The epoch key, if any of the device's identities opens it.
    func key(of keyEpoch: ValidKeyEpoch, in history: History) -> [UInt8]? {
        if let key = keys.withLock({ $0[keyEpoch.hash] }) { return key }
        for own in memory.read(\.ownKeys) {
            for wrapped in history.places[keyEpoch.hash]?.wrapped ?? [] {
                guard let key = try? keyEpoch.unwrap(wrapped, with: own.keys) else { continue }
                keys.withLock { $0[keyEpoch.hash] = key }
                return key
            }
        }
        return nil
    }
}
