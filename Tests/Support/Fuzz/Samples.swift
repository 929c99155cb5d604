package import ChatEngine
package import ChatModel

/// One of each command and entry, with every optional part both ways. The golden files and the
/// fuzzer both start from them.
package enum Samples {
    static func id<Kind>(_ number: UInt64) -> Identifier<Kind> {
        Identifier(high: 0x0123_4567_89AB_8000 | number, low: 0x8000_0000_0000_0000 | number)
    }

    static let content = MessageContent(
        text: "Grüße 你好 🐦", replyTo: 7, mentions: [id(1), id(2)],
        media: [
            MediaReference(
                blob: id(3), name: "a.png", type: "image/png", size: 70,
                look: Look(width: 1, height: 2)),
            MediaReference(blob: id(4), name: "b"),
        ])

    /// Not stored: enums keep their case in spare bits of pointers, so the leak sanitizer would
    /// take what they point to for lost.
    package static var commands: [Command] {
        chatCommands + peopleCommands + mediaCommands + pushCommands
            + [.conversation(.setGroupProfile(conversation: id(5), by: id(1), profile))]
            + keepingCommands
            + encryptionCommands + [.user(.setLastSeenBatch([LastSeenRow(user: id(1), atMs: 300)]))]
            + programCommands + catchingUpCommands.map(Command.people) + splitCommands
            + secondFactorCommands.map(Command.people) + threadCommands + secretCommands
            + [.people(.setAvailability(id(1), availability))] + callCommands
    }

    private static var callCommands: [Command] {
        let changes: [MessageChange] = [
            .send(MessageContent(text: "hi", call: VoiceCall(rings: true, hasVideo: true))),
            .annotate(300, .callEnd(VoiceCallEnd(lengthMs: 300, participants: [id(2)]))),
        ]
        let author = Author(user: id(1), cid: id(6))
        return changes.map { .message(in: id(5), peer: nil, by: author, $0) }
    }

    private static var availability: Availability {
        var change = Availability()
        change.status = UserStatus(emoji: "", text: "hi", untilMs: 300)
        let night = QuietPlan.Period(days: [1, 7], startMinute: 1_320, endMinute: 420)
        change.plan = QuietPlan(zone: "UTC", periods: [night])
        change.exceptions = QuietExceptions(people: [id(3)], conversations: [])
        return change
    }

    private static var secretCommands: [Command] {
        [
            .people(.account(id(1), .sparingPrograms(.disable))),
            .people(.server(.showInvitations([id(8)], to: id(1)))),
            .program(.asked(by: id(3), .renewToken(id(1), id(2)))),
        ]
    }

    private static var threadCommands: [Command] {
        let marks: [MarkChange] = [
            .conversation(delivered: 12, read: 11), .thread(7, read: 12, isFollowing: true),
            .mention(12),
        ]
        let reply = MessageContent(
            text: "hi", thread: ThreadLink(root: 7, isAlsoInConversation: true))
        var (open, imported) = (
            importedGroup,
            ImportedMessage(
                author: Author(user: id(1), cid: id(6)), atMs: 300,
                content: MessageContent(text: "hi"))
        )
        (open.isOpen, imported.replyTo, imported.isInThread) = (true, id(7), true)
        return marks.map { .markPart(conversation: id(5), user: id(1), $0) } + [
            .message(in: id(5), peer: nil, by: Author(user: id(1), cid: id(6)), .send(reply)),
            .conversation(.setRule(conversation: id(5), by: id(1), .openPast)),
            .imported(id(5), .open(open)),
            .imported(id(5), .messages([imported])),
        ]
    }

    private static var splitCommands: [Command] {
        let steps: [Command] = Split.Step.allCases.map {
            .cluster(.split($0, Split(parent: 1, child: 2, slot: Slot(rawValue: 300))))
        }
        let byKind = Split(parent: 1, child: 2, slot: Slot(rawValue: 0), isByKind: true)
        let ofAccounts = Split(parent: 2, child: 3, slot: Slot(rawValue: 300, of: .accounts))
        return steps + [.cluster(.split(.begin, byKind)), .cluster(.split(.begin, ofAccounts))]
    }

    private static var programCommands: [Command] {
        let new = NewAccount(
            user: id(1), name: "bot", displayName: "B", credential: [], device: id(2),
            deviceName: "")
        let commands: [ProgramCommand] = [
            .admitBot(new, BotSettings(eventsURL: "u", commands: ["/a"])),
            .admitWebhook(new, WebhookOrigin(group: id(5), maker: id(3), atMs: 300)),
            .changeBot(id(1), BotChange(displayName: "B", addCommand: "/a")),
            .renewToken(id(1), id(2)), .claimSocket(id(1), id(2), number: 300),
            .addWebhook(id(5), id(1), by: id(3)), .removeWebhook(id(5), id(1), by: nil),
            .moveCursor(id(5), id(1), 300),
        ]
        let direct = Command.conversation(
            .createDirect(conversation: id(5), by: id(3), peer: id(1)))
        return commands.map(Command.program) + [direct.with(bots: [id(1)])]
    }

    /// A map with a layout. It is not among ``commands``, since its beginning is a map too.
    package static var zonedMap: ClusterMap {
        ClusterMap(
            epoch: 2,
            nodes: [.init(number: 1, peerAddress: "", url: "", site: Site(region: "r", zone: "z"))],
            layout: ShardLayout(voters: [1], leaders: [.init(node: 1, isPinned: true)]))
    }

    /// A map whose files are on three of four nodes, with a move under way.
    package static var spreadMap: ClusterMap {
        var layout = ShardLayout(voters: [1, 2, 3], leaders: [])
        layout.policy.spreadsFiles = true
        layout.sets = [ReplicaSet(shard: 1, firstSlot: Slot(rawValue: 0), voters: [1, 2, 3])]
        layout.sets.divide(at: Slot(rawValue: 300), for: 2)
        layout.sets[1].move = ReplicaSet.Move(source: 1, target: 4)
        return ClusterMap(
            epoch: 3, nodes: (1...4).map { .init(number: $0, peerAddress: "", url: "") },
            layout: layout)
    }

    /// Texts for 90 days, files until they are received.
    package static let retention = Retention(
        text: Lifetime(ms: 90 * 86_400_000), files: Lifetime(endsWhenReceived: true))

    /// With all that one can have.
    package static var importedMessage: ImportedMessage {
        var message = ImportedMessage(
            author: Author(user: id(1), cid: id(6)), atMs: 300, content: MessageContent(text: "hi"))
        (message.editedAtMs, message.replyTo, message.isPinned) = (400, id(7), true)
        message.reactions = [.init(emoji: "👍", user: id(3))]
        return message
    }

    /// A group of two.
    package static let importedGroup = ImportedConversation(
        kind: .group, title: "Hut", description: "hi", owner: id(1), members: [id(3)], atMs: 300)

    private static var keepingCommands: [Command] {
        var terms = Invitation.Terms()
        terms.account = id(1)
        let expiry = Expiry(upTo: 12, isOfFiles: true)
        return [
            .retention(id(5), .choose(by: id(1), retention)), .retention(id(5), .exempt(true)),
            .retention(id(5), .expire(expiry, revision: 2, dueMs: 300)),
            .retention(id(5), .chooseUnder(RetentionPolicy(), by: id(1), retention)),
            .retention(id(5), .indexImports),
            .retention(
                id(5), .expireImports(sentUpToMs: 9, isOfFiles: true, revision: 2, dueMs: 300)),
            .people(.server(.delayRetention(RetentionPolicy(), byMs: 300))),
            .people(.server(.setRetention(RetentionPolicy(maximum: retention)))),
            .imported(id(5), .open(importedGroup)), .imported(id(5), .messages([importedMessage])),
            .people(.account(id(1), .takeOver(credential: [1, 2, 3]))),
            .people(.server(.invite(Invitation(id: id(8), maker: nil, key: 0, terms: terms)))),
        ]
    }

    private static let profile = GroupProfile(avatar: "", description: "hi")

    private static let chatCommands: [Command] = [
        .user(
            .createAccount(
                NewAccount(
                    user: id(1), name: "anna", displayName: "Anna", credential: [1, 2, 3],
                    device: id(2), deviceName: "phone"))),
        .user(.openDevice(user: id(1), device: id(2), name: "web")),
        .user(.revokeDevice(user: id(1), device: id(2))),
        .user(
            .updateProfile(
                user: id(1),
                change: ProfileChange(
                    displayName: "A", avatar: "", credential: [9], isLastSeenVisible: false))),
        .user(.updateProfile(user: id(1), change: ProfileChange())),
        .conversation(.createDirect(conversation: id(5), by: id(1), peer: id(2))),
        .conversation(
            .createGroup(
                NewGroup(
                    conversation: id(5), creator: id(1), members: [id(2), id(3)], title: "Vögel"))),
        .message(in: id(5), peer: nil, by: Author(user: id(1), cid: id(6)), .send(content)),
        .message(
            in: id(5), peer: id(2), by: Author(user: id(1), cid: id(6)),
            .send(MessageContent(text: "hi"))),
        .message(in: id(5), peer: nil, by: Author(user: id(1), cid: id(6)), .edit(300, content)),
        .message(in: id(5), peer: nil, by: Author(user: id(1), cid: id(6)), .erase(.max)),
        .conversation(.changeMembers(conversation: id(5), by: id(1), users: [id(2)], role: .admin)),
        .conversation(.changeMembers(conversation: id(5), by: id(1), users: [id(2)], role: nil)),
        .conversation(.setTitle(conversation: id(5), by: id(1), title: "new")),
        .mark(conversation: id(5), user: id(1), delivered: 12, read: 11),
        .feed(
            .touchFeed(
                user: id(1), touch: FeedTouch(conversation: id(5), change: 9, head: 8, m: 7))),
        .feed(
            .touchFeed(
                user: id(1),
                touch: FeedTouch(conversation: id(5), change: 9, head: 8, m: 7, leftSeq: 6))),
        .feed(
            .touchFeed(
                user: id(1),
                touch: FeedTouch(conversation: id(5), change: 9, head: 8, m: 7, isLarge: true))),
        .feed(.clearWork(conversation: id(5), work: .feeds, change: 9)),
        .blob(
            .registerBlob(
                BlobRecord(
                    blob: id(3), contentHash: [UInt8](repeating: 0xAB, count: 32), uploader: id(1),
                    type: "image/png", size: 70, width: nil, height: 2))),
        .user(.setLastSeen(user: id(1), atMs: 1_760_000_000_000)),
        .cluster(
            .setMap(
                ClusterMap(
                    epoch: 300,
                    nodes: [
                        .init(number: 1, peerAddress: "a:1", url: "https://a"),
                        .init(number: 300, peerAddress: "c:1", url: "", isLeaving: true),
                    ]))),
        .cluster(.setKey(ClusterKey(number: 300, bytes: (0...31).map { $0 }))),
        .cluster(
            .setKey(
                ClusterKey(number: 2, bytes: Array(0...31))
                    .next(Array(32...63), signsOut: false, hasSecrets: true))),
        .user(.addDeviceSecret(user: id(1), device: id(2), hash: Array(0...15))),
        .cluster(
            .setNodeSettings(
                NodeSettings(node: 2, rules: PeopleRules(), values: ["a": ["b", "c"]]))),
        .user(.useDevice(user: id(1), device: id(2))),
        .conversation(.setRule(conversation: id(5), by: id(1), .openHistory(true))),
        .blob(.retireBlob(id(3))),
        .message(
            in: id(5), peer: nil, by: Author(user: id(1), cid: id(6)),
            .annotate(300, .reaction("❤️", isRemoved: true))),
        .message(
            in: id(5), peer: nil, by: Author(user: id(1), cid: id(6)),
            .annotate(300, .pin(isRemoved: true))),
    ]

    package static let entries: [StoredEntry] = {
        var bodies: [EntryBody] = [
            .message(Message(content: content, revision: 12)),
            .message(Message(content: content, editedAtMs: 99, revision: 13)),
            .message(Message(content: MessageContent(text: ""), isErased: true, revision: 14)),
            .edit(target: 12, content: content),
            .erase(target: 12),
            .membership(user: id(2), change: .removed, role: .owner),
            .settings(title: "new"),
            .settings(title: nil),
            .settings(title: nil, rule: .openHistory(false)),
            .settings(title: "", rule: .openHistory(true)),
            .annotation(target: 12, .reaction("❤️", isRemoved: false)),
            .annotation(target: 12, .pin(isRemoved: false)),
        ]
        bodies += rules.map { .settings(title: nil, rule: $0) }
        bodies += [
            .groupProfile(profile), .retention(retention),
            .expiry(Expiry(upTo: 12, isOfFiles: false)),
            .encryption(EncryptionChange(keyEpoch: 300, sharedWith: id(2))),
            .message(Message(content: encryptedContent, revision: 12)),
        ]
        var reply = Message(content: MessageContent(text: "", replyTo: 7), revision: 12)
        reply.replyToUser = id(2)
        bodies.append(.message(reply))
        return bodies.enumerated().map { index, body in
            let entry = Entry(
                conversation: id(5), seq: 12 + UInt64(index), m: 300,
                cid: index % 2 == 0 ? id(6) : nil, from: id(1), atMs: 1_760_000_000_000, body: body)
            return StoredEntry(
                entry: entry, previous: index == 3 ? 11 : 0, edits: index == 1 ? 2 : 0)
        }
    }()
}
