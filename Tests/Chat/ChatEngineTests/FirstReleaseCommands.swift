import Bytes
import ChatEngine
import ChatModel

/// Random commands of the kinds that commit 9e9c359 knows. ``LevelTests`` holds a hash of what that
/// commit writes for them, so they must not change.
struct FirstReleaseCommands {
    private var random = SplitMix64(seed: 1)

    mutating func number(_ bound: UInt64) -> UInt64 { random.next() % bound }

    private mutating func id<Kind>(_ bound: UInt64) -> Identifier<Kind> {
        Identifier(high: number(bound) << 56, low: 1)
    }

    mutating func next() -> Command {
        let user: UserID = id(5)
        let room: ConversationID = id(12)
        let device: DeviceID = id(200)
        let by = Author(user: user, cid: id(200))
        let seq = number(20)
        let name = String(repeating: "n", count: Int(number(300)))
        let media = number(4) == 0 ? [MediaReference(blob: id(9), name: name)] : []
        let content = MessageContent(text: name, replyTo: number(4) == 0 ? seq : nil, media: media)
        switch number(18) {
        case 0:
            return .user(
                .createAccount(
                    NewAccount(
                        user: user, name: "ann", displayName: name, credential: [1], device: device,
                        deviceName: "phone")))
        case 1...3: return .user(.openDevice(user: user, device: device, name: name))
        case 4: return .user(.revokeDevice(user: user, device: device))
        case 5: return .user(.updateProfile(user: user, change: ProfileChange(displayName: name)))
        case 6: return .user(.setLastSeen(user: user, atMs: number(2_000_000)))
        case 7: return .conversation(.createDirect(conversation: id(4), by: user, peer: id(5)))
        case 8:
            return .conversation(
                .createGroup(
                    NewGroup(
                        conversation: room, creator: user, members: [id(5), id(5)], title: name)))
        case 9: return .message(in: id(6), peer: id(5), by: by, .send(content))
        case 10: return .message(in: room, peer: nil, by: by, .send(content))
        case 11: return .message(in: room, peer: nil, by: by, .edit(seq, content))
        case 12: return .message(in: room, peer: nil, by: by, .erase(seq))
        case 13...14:
            let role = Role(rawValue: UInt8(number(4)))
            return .conversation(
                .changeMembers(conversation: room, by: user, users: [id(5)], role: role))
        case 15: return .conversation(.setTitle(conversation: room, by: user, title: name))
        case 16:
            let touch = FeedTouch(conversation: room, change: number(99), head: seq, m: number(2))
            return .feed(.touchFeed(user: user, touch: touch))
        default: return .mark(conversation: room, user: user, delivered: number(40), read: seq)
        }
    }
}
