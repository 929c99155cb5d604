import ChatModel
import ChatText

/// Writes users, conversations and messages as Slack's objects.
struct SlackObjects: Sendable {
    /// The common endings of names that Slack does not take as the `filetype`.
    private static let fileTypes = [
        "txt": "text", "log": "text", "jpeg": "jpg", "md": "markdown", "py": "python",
        "js": "javascript", "sh": "shell", "yml": "yaml", "htm": "html", "gz": "gzip",
    ]

    let links: any MediaLinks
    /// The URL by which the bot reaches the server.
    let baseURL: String

    var team: Fields {
        [
            "id": SlackID.team, "name": "Magpie", "domain": "magpie", "url": baseURL + "/",
            "email_domain": "", "icon": [:] as Fields,
        ]
    }

    /// Frameworks refuse an object that lacks a field which Slack always has. So what Magpie does
    /// not keep is there, but empty.
    func user(_ user: UserView) -> Fields {
        let (name, status) = (user.displayName, user.availability.status ?? .blank)
        let emoji = Emoji.name(of: status.emoji).map { ":\($0):" } ?? status.emoji
        let profile: Fields = [
            "display_name": name, "display_name_normalized": name, "real_name": name,
            "real_name_normalized": name, "team": SlackID.team, "avatar_hash": "", "title": "",
            "status_text": status.text, "status_emoji": emoji,
            "status_expiration": (status.untilMs ?? 0) / 1_000,
            "bot_id": user.isBot ? SlackID.bot(user.id) : nil,
        ]
        return [
            "id": SlackID.user(user.id), "team_id": SlackID.team, "name": user.username,
            "real_name": name, "deleted": user.isDeleted, "is_bot": user.isBot,
            "is_restricted": user.isGuest || user.isRestricted, "is_app_user": false, "updated": 0,
            "profile": profile,
        ]
    }

    func bot(_ bot: UserView) -> Fields {
        [
            "id": SlackID.bot(bot.id), "user_id": SlackID.user(bot.id),
            "app_id": SlackID.app(bot.id), "name": bot.username.nonEmpty ?? bot.displayName,
            "deleted": bot.isDeleted, "updated": 0, "icons": [:] as Fields,
        ]
    }

    func channel(_ channel: BotChannel) -> Fields {
        func statement(_ text: String) -> Fields { ["value": text, "creator": "", "last_set": 0] }
        let common: Fields = [
            "id": SlackID.channel(channel), "is_im": channel.peer != nil, "is_archived": false,
            "created": channel.createdAtMs / 1_000, "is_shared": false, "is_org_shared": false,
            "is_ext_shared": false,
        ]
        if let peer = channel.peer { return common.with(["user": SlackID.user(peer)]) }
        return common.with([
            "name": channel.name, "name_normalized": channel.name, "is_channel": true,
            "is_private": !channel.isOpen, "is_member": true, "num_members": channel.memberCount,
            "is_group": false, "is_mpim": false, "is_general": false, "topic": statement(""),
            "purpose": statement(channel.purpose),
        ])
    }

    func text(of message: BotMessage) -> String {
        let ids = message.mentioned.map { ($0.username, SlackID.user($0.id)) }
        return TextForBots.slack(
            message.message.content.text, ids: Dictionary(ids) { first, _ in first },
            marksAddresses: true)
    }

    func message(_ message: BotMessage, in conversation: ConversationID) -> Fields {
        if message.message.isErased { return tombstone(message) }
        let (author, stamp) = (SlackID.user(message.author.id), message.stamp)
        let files = message.message.content.media.map {
            file($0, in: .message(conversation, stamp.seq))
        }
        let reactions = message.message.reactions.map { reaction -> Fields in
            let users = message.reactors[reaction.emoji, default: []].map(SlackID.user)
            return ["name": Self.name(of: reaction.emoji), "count": reaction.count, "users": users]
        }
        let edited = message.message.editedAtMs.map { atMs -> Fields in
            let edit = MessageStamp(seq: message.message.revision, atMs: atMs)
            return ["user": author, "ts": SlackID.timestamp(edit)]
        }
        let bot: String? = message.author.isBot ? SlackID.bot(message.author.id) : nil
        let fields: Fields = [
            "type": "message", "user": author, "bot_id": bot, "team": SlackID.team,
            "text": text(of: message), "ts": SlackID.timestamp(stamp), "edited": edited,
        ]
        return fields.with(thread(of: message)).with([
            "files": files.isEmpty ? nil : files, "reactions": reactions.isEmpty ? nil : reactions,
        ])
    }

    private func tombstone(_ root: BotMessage) -> Fields {
        thread(of: root).with([
            "type": "message", "subtype": "tombstone", "hidden": true, "user": SlackID.slackbot,
            "text": "This message was deleted.", "ts": SlackID.timestamp(root.stamp),
        ])
    }

    private func thread(of message: BotMessage) -> Fields {
        if let replies = message.replies {
            return [
                "thread_ts": SlackID.timestamp(message.stamp), "reply_count": replies.count,
                "latest_reply": SlackID.timestamp(replies.latest),
                "reply_users": replies.writers.map(SlackID.user),
                "reply_users_count": replies.writerCount,
            ]
        }
        guard let root = message.root else { return [:] }
        return [
            "thread_ts": SlackID.timestamp(root),
            "parent_user_id": message.rootAuthor.map(SlackID.user) ?? SlackID.slackbot,
            "subtype": message.isOnlyInThread ? nil : "thread_broadcast",
        ]
    }

    private func file(_ file: MediaReference, in place: MediaPlace) -> Fields {
        let url = baseURL + links.url(for: file.blob, in: place)
        return Self.file(file).with([
            "mimetype": file.type, "size": file.size, "url_private": url,
            "url_private_download": url,
        ])
    }

    /// What a file's id and name tell of it.
    static func file(_ file: MediaReference) -> Fields {
        let parts = file.name.lowercased().split(separator: ".")
        let ending = parts.count > 1 ? String(parts[parts.count - 1]) : "binary"
        return [
            "id": SlackID.file(file.blob, name: file.name), "name": file.name, "title": file.name,
            "filetype": fileTypes[ending] ?? ending,
        ]
    }

    /// An emoji without a name stands for itself.
    static func name(of emoji: String) -> String { Emoji.name(of: emoji) ?? emoji }
}
