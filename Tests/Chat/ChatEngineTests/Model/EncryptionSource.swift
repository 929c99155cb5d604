import Bytes
import ChatEngine
import ChatModel
import Fuzz

/// Adds end-to-end encryption to the commands of a ``CommandSource``, mostly as clients would.
struct EncryptionSource {
    private var random: SplitMix64
    private let users = Make.users(7)

    init(seed: UInt64) { random = SplitMix64(seed: seed) }

    private mutating func oneIn(_ count: Int) -> Bool {
        Int.random(in: 1...count, using: &random) == 1
    }
    private mutating func pick<Item>(_ items: [Item]) -> Item {
        items[Int.random(in: items.indices, using: &random)]
    }

    /// The command itself, its encrypted form, or one about keys by the same user.
    mutating func vary(_ command: Command, _ model: DumbChat) -> Command {
        switch command {
        case .user(.setLastSeen(let user, _)):
            let newest = model.people[user]?.identities.first?.version ?? 0
            let version = newest + pick([0, 1, 1, 1, 2])
            let identity = OwnIdentity(version: version, identity: [pick([1, 2])], backup: [3])
            return .encryption(.addIdentity(user, identity))
        case .conversation(.changeMembers(let id, let by, let users, let role?)) where !oneIn(4):
            return .encryption(.addMember(id, by: by, user: users[0], role))
        case .mark(let id, let user, _, _):
            return aboutKeys(in: id, by: user, model) ?? command
        case .message(let id, _, let author, .annotate(_, .pin)):
            return aboutKeys(in: id, by: author.user, model) ?? command
        case .message(let id, let peer, let author, let change):
            let epochs = model.conversations[id]?.epochs ?? []
            guard var content = change.content, oneIn(8) == epochs.isEmpty else { return command }
            let hash = oneIn(10) ? epochs.first?.hash : epochs.last?.hash
            content.text = ""
            content.encrypted = Samples.encrypted(
                under: hash ?? Samples.hash(1), filling: pick([1, 2]))
            return .message(in: id, peer: peer, by: author, change.with(content))
        default: return command
        }
    }

    /// Nil for a conversation without entries, which is in nobody's list yet, and for one that
    /// stays plain for now.
    private mutating func aboutKeys(in id: ConversationID, by user: UserID, _ model: DumbChat)
        -> Command?
    {
        guard let room = model.conversations[id], room.head > 0, !room.epochs.isEmpty || oneIn(5)
        else { return nil }
        let next = UInt32(room.epochs.count + 1)
        if oneIn(3) {
            let numbers = Set([next - 1, pick(Array(1...next))]).sorted()
            let keys = numbers.map { SharedKeys.Key(keyEpoch: $0, key: [pick([1, 2])]) }
            let receiver = pick(room.members.keys.sorted())
            return .encryption(.shareKeys(id, by: user, SharedKeys(user: receiver, keys: keys)))
        }
        var listed = Set(room.present.keys)
        if oneIn(8) { listed.formSymmetricDifference([pick(users)]) }
        let previous = oneIn(10) ? nil : room.epochs.last?.hash
        let record = Samples.record(
            id, number: oneIn(10) ? pick(Array(1...next + 1)) : next,
            after: previous ?? KeyEpochRecord.noHash, by: user, for: listed.union([user]).sorted())
        let hash = Samples.hash(0).map { _ in UInt8.random(in: 0...255, using: &random) }
        let keys = record.members.indices.map { [hash[0], UInt8($0)] }
        return .encryption(.beginKeyEpoch(record, hash: hash, keys: keys))
    }
}
