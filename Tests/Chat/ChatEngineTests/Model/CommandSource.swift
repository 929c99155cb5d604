import Bytes
import ChatEngine
import ChatModel

/// Draws commands that hit and miss. Closed accounts go on acting, like commands that were under
/// way, so their chores find work again and again.
struct CommandSource {
    static let files = (1...8).map { MediaReference(blob: Make.blob($0), name: "\($0)") }
    private static let names = ["Anna Berg", "Berg", "anna", "Bert Anders", "Club of Anna"]
    /// Who writes to whom. In two pairs one side never answers, so its setting keeps counting.
    private static let pairs: [(UInt64, UInt64)] = [(1, 2), (2, 1), (3, 4), (5, 3), (5, 5)]
    /// About half way through a run. Nobody is deleted before.
    private static let middleMs: Milliseconds = 1_008_000

    private var random: SplitMix64
    private let users = Make.users(7)
    private var past: [Command] = []
    private var cid: UInt64 = 0

    init(random: SplitMix64) { self.random = random }

    mutating func number(_ range: ClosedRange<UInt64>) -> UInt64 {
        UInt64.random(in: range, using: &random)
    }

    private mutating func oneIn(_ count: UInt64) -> Bool { number(1...count) == 1 }
    private mutating func pick<Item>(_ items: [Item]) -> Item {
        items[Int.random(in: items.indices, using: &random)]
    }

    mutating func command(_ model: DumbChat) -> Command {
        if !past.isEmpty, oneIn(10) { return pick(past) }
        let command =
            switch number(0...9) {
            case 0...1: ofAccount(model)
            case 2...4: ofPair(model)
            default: ofGroup(model)
            }
        past.append(command)
        return command
    }

    private mutating func ofAccount(_ model: DumbChat) -> Command {
        let place = number(1...7)
        let (user, device) = (Make.user(place), Make.device(number(1...3)))
        if oneIn(model.people[user] == nil ? 2 : 30) { return newAccount(place) }
        let change: AccountChange
        switch number(0...14) {
        case 0...2: return .user(.openDevice(user: user, device: device, name: "web"))
        case 3: return .user(.revokeDevice(user: user, device: device))
        case 4...5:
            let change = ProfileChange(displayName: pick(Self.names), isLastSeenVisible: !oneIn(4))
            return .user(.updateProfile(user: user, change: change))
        case 6: return .user(.setLastSeen(user: user, atMs: model.stampMs))
        case 7: change = .setPassword(credential: [pick([2, 3])], keeping: pick([device, nil]))
        case 8...9: change = .setDisabled(oneIn(3))
        case 10...11: change = .setWriters(pick(Circle.allCases))
        case 12: change = .setAdders(pick(Circle.allCases))
        case 13 where (4...6).contains(place) && model.stampMs > Self.middleMs:
            change = .delete(erasesMessages: oneIn(2))
        case 13: change = .endGuest
        default: change = pick([.signOut, .list, .setOperator(true), .setOperator(false)])
        }
        return .people(.account(user, change))
    }

    /// The sixth joins a group once it is open, and the seventh is a guest.
    private mutating func newAccount(_ place: UInt64) -> Command {
        let new = Make.account(place, shownAs: pick(Self.names))
        if place < 6 { return .user(.createAccount(new)) }
        let group = Make.conversation(1)
        var account = Account()
        account.admissions = [Admission(group, place == 6 ? .openGroup : .invitation(by: nil))]
        if place == 7 { account.kind = .guest(group, untilMs: Self.middleMs) }
        return .people(.admit(new, account))
    }

    private mutating func ofPair(_ model: DumbChat) -> Command {
        let isRelation = oneIn(3)
        // The first and the sixth have no conversation.
        let places = pick(Self.pairs + (isRelation ? [(1, 6)] : []))
        var (user, peer) = (Make.user(places.0), Make.user(places.1))
        let id = Make.names.newPair(user, peer)
        if isRelation {
            if oneIn(2) { swap(&user, &peer) }
            let change: RelationChange = oneIn(2) ? .friend(!oneIn(5)) : .block(oneIn(4))
            return .people(.relate(pair: id, by: user, peer: peer, change))
        }
        let head = model.conversations[id]?.head ?? 0
        if oneIn(head == 0 ? 3 : 30) {
            return .conversation(.createDirect(conversation: id, by: user, peer: peer))
        }
        if head > 0, oneIn(8) {
            let text = pick([nil, Lifetime(ms: 1_000), Lifetime(ms: 2_000)])
            return .retention(id, .choose(by: pick([user, peer]), Retention(text: text)))
        }
        if oneIn(10) { return ofMembers(id, by: user) }
        if oneIn(30) { return ofMessages(id, head, by: pick(users), peer: nil) }
        return ofMessages(id, head, by: user, peer: peer)
    }

    private mutating func ofGroup(_ model: DumbChat) -> Command {
        // A new group takes the place of one that everybody has left.
        let living = (1...).lazy.map(Make.conversation)
            .filter { model.conversations[$0]?.present.isEmpty != true }
        let id = pick(Array(living.prefix(2)))
        let group = model.conversations[id]
        let owner = users.first { group?.present[$0]?.role == .owner }
        let user = oneIn(5) ? owner ?? users[0] : pick(users)
        if oneIn(group == nil ? 5 : 50) {
            let members = users.filter { $0 != user && oneIn(2) }
            return .conversation(
                .createGroup(
                    NewGroup(conversation: id, creator: user, members: members, title: "t")))
        }
        if let gone = users.first(where: { group?.members[$0]?.leftAt != nil && oneIn(80) }) {
            return .conversation(
                .changeMembers(conversation: id, by: user, users: [gone], role: nil))
        }
        if oneIn(20), let seq = group?.messages(of: user).last {
            cid += 1
            let author = Author(user: user, cid: Make.cid(cid))
            return .message(in: id, peer: nil, by: author, .erase(seq))
        }
        if oneIn(60) { return .people(.nameOwner(id, user)) }
        if oneIn(40) {
            let seq = oneIn(2) ? group?.messages(of: user).first : nil
            return .people(.eraseReported(id, seq ?? number(0...(group?.head ?? 0) + 1), of: user))
        }
        if oneIn(3) { return ofMembers(id, by: user) }
        return ofMessages(id, group?.head ?? 0, by: user, peer: nil)
    }

    private mutating func ofMembers(_ id: ConversationID, by user: UserID) -> Command {
        switch number(0...11) {
        case 0...1:
            return .conversation(
                .changeMembers(
                    conversation: id, by: user, users: [pick(users), pick(users)],
                    role: pick([Role.member, .member, .admin, .owner])))
        case 2...3:
            let gone = oneIn(2) ? user : pick(users)
            if gone == user, oneIn(2) {
                return .people(.leave(id, user, heirs: [pick(users), pick(users)]))
            }
            return .conversation(
                .changeMembers(conversation: id, by: user, users: [gone], role: nil))
        case 4: return .conversation(.setTitle(conversation: id, by: user, title: pick(Self.names)))
        case 5...7:
            let rules: [GroupRule] = [
                oneIn(8) ? .openPast : .openHistory(oneIn(4)), .open(oneIn(2)),
                oneIn(4) ? .membersReply(!oneIn(3)) : .adminsOnly(oneIn(3)),
            ]
            return .conversation(.setRule(conversation: id, by: user, pick(rules)))
        default:
            let ground: Admission.Ground =
                oneIn(2) ? .openGroup : .invitation(by: oneIn(5) ? nil : pick(users))
            return .people(.join(user, Admission(id, ground), isGuest: user == users.last))
        }
    }

    private mutating func ofMessages(
        _ id: ConversationID, _ head: UInt64, by user: UserID, peer: UserID?
    ) -> Command {
        cid += 1
        // A few client ids come twice, for other content.
        let author = Author(user: user, cid: Make.cid(oneIn(20) ? cid / 2 : cid))
        let target = number(0...head + 1)
        let change: MessageChange
        switch number(0...17) {
        case 0...5:
            var content = content()
            if content.text.count == 5 { content.media = [pick(Self.files)] }
            return .message(in: id, peer: peer, by: author, .send(content))
        case 6...7: change = .edit(target, content())
        case 8: change = .erase(target)
        case 9...11:
            change = .annotate(target, .reaction(pick(["👍", "❤️", "🎉"]), isRemoved: oneIn(3)))
        case 12...13: change = .annotate(target, .pin(isRemoved: oneIn(3)))
        case 14...15 where head > 0: return .people(.setOwn(id, user, ownSettings()))
        default:
            return .mark(
                conversation: id, user: user, delivered: number(0...head + 2),
                read: number(0...head + 2))
        }
        return .message(in: id, peer: nil, by: author, change)
    }

    private mutating func content() -> MessageContent {
        let length = Int(number(0...24))
        return MessageContent(
            text: String(repeating: "x", count: length > 17 ? 3 : length),
            mentions: oneIn(4) ? [pick(users)] : [])
    }

    private mutating func ownSettings() -> OwnSettings {
        var own = OwnSettings()
        if oneIn(3) { own.mutedUntilMs = number(0...2) }
        if oneIn(3) { own.isPinned = oneIn(2) }
        if oneIn(3) { own.isArchived = oneIn(2) }
        if oneIn(3) { own.isMarkedUnread = oneIn(2) }
        if oneIn(3) { own.draft = content().text }
        // Whatever a client says, the engine counts.
        own.revision = number(0...9)
        return own
    }
}
