import ChatText

/// Reads Mattermost's bulk export: a JSON object a line, first teams, channels and users, then the
/// posts of all channels in no order. A post holds its replies, and nothing has an identifier.
final class MattermostReader {
    private final class Channel {
        var conversation: Conversation
        let draft: Collector.Draft
        var team: String?
        /// Its name in addresses, which is unique in its team.
        var name: String?
        var isPublic: Bool = false

        init(key: String, draft: Collector.Draft) {
            // The key is made of names, which people can change.
            conversation = Conversation(key: key, title: "", guise: .unknownGroup)
            self.draft = draft
        }
    }

    private let path: String
    private let out: Collector
    private var channels: [String: Channel] = [:]
    private var teams: [String: String] = [:]
    /// The teams that anybody on the server may join.
    private var openTeams: Set<String> = []
    private var usernames: Set<String> = []
    /// The keys of each team's members.
    private var teamMembers: [String: Set<String>] = [:]
    /// Converters from other programs write users without their teams and channels.
    private var hasMemberships: Bool = false
    private var place = ""

    init(_ path: String, _ out: Collector) {
        (self.path, self.out) = (path, out)
    }

    func read() throws {
        let scanner = try out.files.scan(path)
        var number = 0
        while let bytes = try scanner.line() {
            number += 1
            if !scanner.wasCut, bytes.allSatisfy({ $0 <= 0x20 }) { continue }
            place = "\(path), line \(number)"
            let line = JSON(bytes, isCut: scanner.wasCut)
            out.enter(place, saying: line.spelled)
            guard let type = line["type"].text else {
                try out.omit(unreadable: line)
                continue
            }
            try read(type, line[type])
        }
        try restrictOutsiders()
        let all = channels.sorted { $0.key < $1.key }.map(\.value)
        // Every team has a Town Square.
        for channel in all where teams.count > 1 {
            if let team = channel.team { channel.conversation.title += " (\(teams[team] ?? team))" }
        }
        let titles = Titles.distinct(all.map { ($0.conversation.title, [$0.name]) })
        let colleagues = out.colleagues.intersection(teamMembers.values.joined())
        for (channel, title) in zip(all, titles) {
            channel.conversation.title = title
            channel.conversation.isGeneral = teams.count <= 1 && channel.name == "town-square"
            if channel.isPublic { publish(channel, among: colleagues) }
            fillRoster(of: channel)
            try out.finish(channel.draft, as: channel.conversation)
        }
    }

    /// Nothing says that somebody could read public channels if they are in no team, or if their
    /// user's line is missing. An export of one person has nobody else's words to give away.
    private func restrictOutsiders() throws {
        guard usernames.isEmpty else {
            let keys = hasMemberships ? Array(teamMembers.values.joined()) : usernames.map(out.key)
            return out.restrict(allBut: Set(keys))
        }
        guard out.colleagues.count > 1 else { return }
        throw ImportError(
            "\(path) has no lines of the type \"user\", and only those say who is a guest or "
                + "deactivated. Import the whole export that 'mmctl export create' made.")
    }

    /// A channel is public within its team, whereas an open group is open to the whole server.
    private func publish(_ channel: Channel, among colleagues: Set<String>) {
        let team = channel.team ?? ""
        if openTeams.contains(team) || colleagues.isSubset(of: teamMembers[team] ?? []) {
            channel.conversation.isPublic = true
        } else {
            channel.conversation.doubts = ["It was public only in its team, so it stays closed."]
        }
    }

    /// Where nobody is listed in a public channel, its team could still read it.
    private func fillRoster(of channel: Channel) {
        let (draft, isEmpty) = (channel.draft, channel.conversation.members.isEmpty)
        draft.roster.isListed = !isEmpty || hasMemberships && !channel.isPublic
        if isEmpty, hasMemberships, let team = channel.team {
            draft.roster.gone = draft.people.subtracting(teamMembers[team] ?? [])
        }
    }

    private func read(_ type: String, _ entry: JSON) throws {
        switch type {
        case "team":
            let name = entry["name"].text ?? ""
            teams[name] = entry["display_name"].text ?? name
            if entry["allow_open_invite"].isTrue { openTeams.insert(name) }
        case "channel":
            guard let channel = channel(entry["name"], in: entry["team"]) else { return }
            if let title = entry["display_name"].text { channel.conversation.title = title }
            channel.conversation.description = entry["purpose"].text ?? entry["header"].text ?? ""
            channel.isPublic = entry["type"].text == "O"
        case "user", "bot": meet(entry, isBot: type == "bot")
        case "post": try read(thread: entry, in: channel(entry["channel"], in: entry["team"]))
        case "direct_post": try read(thread: entry, in: channel(of: entry["channel_members"]))
        default: break
        }
    }

    private func meet(_ user: JSON, isBot: Bool) {
        guard let username = user["username"].text else { return }
        usernames.insert(username)
        let full = ["first_name", "last_name"].compactMap { user[$0].text }.joined(separator: " ")
        let name = full.nonEmpty ?? user["nickname"].text ?? user["display_name"].text ?? username
        let joined = user["teams"].array
        let isGuest = ([user] + joined + joined.flatMap { $0["channels"].array }).contains {
            $0["roles"].text?.split(separator: " ").contains { $0.hasSuffix("_guest") } == true
        }
        let isClosed = user["delete_at"].integer ?? 0 != 0
        let key = out.person(
            username, name: name, username: username, isActive: !isBot, isClosed: isClosed,
            isGuest: isGuest)
        if user["teams"].exists { hasMemberships = true }
        for team in joined {
            teamMembers[team["name"].text ?? "", default: []].insert(key)
            for membership in team["channels"].array {
                guard let channel = channel(membership["name"], in: team["name"]) else { continue }
                channel.conversation.members.append(key)
                let isAdmin = membership["roles"].text?.contains("channel_admin") == true
                if isAdmin, !isBot, !isClosed, !isGuest {
                    channel.conversation.owner = channel.conversation.owner ?? key
                }
            }
        }
    }

    private func person(_ username: String) -> String { out.person(username, username: username) }

    private func channel(_ key: String, new: (Channel) -> Void) -> Channel {
        if let channel = channels[key] { return channel }
        let channel = Channel(key: key, draft: out.begin())
        new(channel)
        channels[key] = channel
        return channel
    }

    private func channel(_ name: JSON, in team: JSON) -> Channel? {
        guard let name = name.text, let team = team.text else { return nil }
        return channel("\(team)/\(name)") {
            ($0.conversation.title, $0.name, $0.team) = (name, name, team)
        }
    }

    private func channel(of members: JSON) -> Channel? {
        let names = members.array.compactMap(\.text).distinct.sorted()
        if names.isEmpty { return nil }
        return channel("@" + names.joined(separator: ",")) {
            $0.conversation.members = names.map(person)
            ($0.conversation.isDirect, $0.conversation.isNotes) = (true, names.count == 1)
        }
    }

    private func read(thread post: JSON, in channel: Channel?) throws {
        guard let draft = channel?.draft else { return try out.omit(.unreadable) }
        // The replies to a post that is left out still share a key.
        let root = try read(post, replyingTo: nil, into: draft) ?? place
        for reply in post["replies"].array { _ = try read(reply, replyingTo: root, into: draft) }
    }

    /// Returns the message's key.
    private func read(_ post: JSON, replyingTo root: String?, into draft: Collector.Draft) throws
        -> String?
    {
        out.enter(place, post, field: "message")
        guard let user = post["user"].text,
            let atMs = Moment.milliseconds(post["create_at"].integer)
        else {
            try out.omit(.unreadable)
            return nil
        }
        if let reason = Self.objection(to: post["type"].text ?? "") {
            if let (change, name) = Self.change(in: post, by: user) {
                let position = out.position(in: draft, atMs: atMs)
                draft.roster.note(change, of: person(name), at: position)
            }
            try out.omit(reason)
            return nil
        }
        let hook = Self.webhook(post["props"])
        if post["props"]["from_bot"].isTrue, hook == nil {
            out.person(user, username: user, isActive: false)
        }
        let author =
            hook.map { out.person("webhook/\($0)", name: $0, isActive: false) } ?? person(user)
        var message = Message(
            key: draft.unusedKey("\(atMs)-\(user)"), author: author, atMs: atMs,
            editedAtMs: Moment.milliseconds(post["edit_at"].integer),
            text: markup(post), replyTo: root,
            isPinned: post["is_pinned"].isTrue)
        let files = post["attachments"].array.compactMap { $0["path"].text }
        for file in files {
            message.files += try out.attachment(
                [path.folder + "data/" + file, path.folder + file], name: file)
        }
        for reaction in post["reactions"].array {
            try out.react(
                reaction["emoji_name"].text.flatMap(Emoji.named), code: reaction["emoji_name"].text,
                by: reaction["user"].text.map { [person($0)] } ?? [], count: 1, to: &message)
        }
        try out.add(message, to: draft, fileNames: files)
        return message.key
    }

    /// The name of the webhook that made a post, which the export has under the webhook's creator.
    /// Only servers that let webhooks choose their names write `override_username`.
    private static func webhook(_ props: JSON) -> String? {
        if let name = props["override_username"].text { return name }
        guard props["from_webhook"].isTrue, !props["from_bot"].isTrue else { return nil }
        return props["webhook_display_name"].text ?? "webhook"
    }

    /// Who came or went, by their user name.
    private static func change(in post: JSON, by user: String) -> (Roster.Change, String)? {
        switch post["type"].text {
        case "system_join_channel": (.arrival, user)
        case "system_leave_channel": (.departure, user)
        case "system_add_to_channel": post["props"]["addedUsername"].text.map { (.arrival, $0) }
        case "system_remove_from_channel":
            post["props"]["removedUsername"].text.map { (.departure, $0) }
        default: nil
        }
    }

    private static func objection(to type: String) -> Omission.Reason? {
        if type.hasPrefix("system_") { return .systemLine }
        if type.hasPrefix("custom_calls") { return .call }
        return type == "custom_matterpoll" ? .poll : nil
    }

    /// Bots and webhooks attach cards in Slack's form.
    private func markup(_ post: JSON) -> String {
        let converter = Converter(for: .person) { [self] reference, _ in
            guard case .name(let tag) = reference,
                let name = UserTag.readings(of: tag.lowercased()).first(where: usernames.contains)
            else { return nil }
            return out.mention(person(name)) + tag.dropFirst(name.count)
        }
        let layout = SlackLayout(converter, dialect: .markdown)
        return layout.lines(
            [converter.convert(post["message"].text ?? "", from: .mattermost)]
                + post["props"]["attachments"].array.map(layout.attachment))
    }
}
