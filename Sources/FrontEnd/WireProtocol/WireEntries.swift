internal import ChatModel
internal import FoundationEssentials

/// Entries of a conversation: the server's side.
extension WireWriter {
    /// An entry with its body.
    func entry(_ entry: Entry) -> WireEntry {
        var wire = WireEntry()
        wire.conversation = entry.conversation.description
        wire.seq = entry.seq
        wire.m = entry.m
        if let cid = entry.cid { wire.cid = cid.description }
        wire.from = entry.from.description
        wire.atMs = entry.atMs
        switch entry.body {
        case .message(let message):
            let place = MediaPlace.message(entry.conversation, entry.seq)
            wire.message = self.message(message, at: place)
        case .edit(let target, let content):
            wire.edit.target = target
            wire.edit.set(content) { describe($0, at: .message(entry.conversation, target), &$1) }
            wire.edit.text = content.shownText
        case .erase(let target): wire.erase.target = target
        case .membership(let user, let change, let role):
            wire.membership.user = user.description
            wire.membership.change = change.wire
            wire.membership.role = role.wire
        case .settings(let title, let rule):
            var settings = WireSettingsEntry()
            if let title { settings.title = title }
            switch rule {
            case .openHistory(let isOn): settings.openHistory = isOn
            case .open(let isOn): settings.open = isOn
            case .adminsOnly(let isOn): settings.adminsOnly = isOn
            case .membersReply(let isOn): settings.membersReply = isOn
            case .openPast: (settings.openHistory, settings.openPast) = (true, true)
            case nil: break
            }
            wire.settings = settings
        case .groupProfile(let change):
            wire.settings = WireSettingsEntry()
            if let avatar = change.avatar { wire.settings.avatar = avatar }
            if let picture = change.picture {
                wire.settings.avatarURL = links.url(for: picture, in: .group(entry.conversation))
            }
            if let description = change.description { wire.settings.description_p = description }
        case .retention(let retention): wire.settings.retention = WireRetention(retention)
        case .encryption(let change):
            wire.settings.encryption.keyEpoch = change.keyEpoch
            wire.settings.encryption.sharedWith = change.sharedWith?.description ?? ""
        case .expiry(let expiry):
            (wire.expiry.upTo, wire.expiry.filesOnly) = (expiry.upTo, expiry.isOfFiles)
        case .annotation(let target, .reaction(let emoji, let isRemoved)):
            wire.reaction.target = target
            wire.reaction.emoji = emoji
            wire.reaction.remove = isRemoved
        case .annotation(let target, .pin(let isRemoved)):
            wire.pin.target = target
            wire.pin.remove = isRemoved
        case .annotation(let target, .callEnd(let end)):
            (wire.callEnded.target, wire.callEnded.lengthMs) = (target, end.lengthMs)
            wire.callEnded.participants = end.participants.map(\.description)
        }
        return wire
    }

    private func message(_ message: Message, at place: MediaPlace) -> WireMessage {
        var wire = WireMessage()
        wire.set(message.content) { describe($0, at: place, &$1) }
        wire.text = message.content.shownText
        if let editedAtMs = message.editedAtMs { wire.editedAtMs = editedAtMs }
        wire.erased = message.isErased
        if let user = message.replyToUser { wire.replyToUser = user.description }
        wire.reactions = message.reactions.map { reaction in
            var wire = WireReaction()
            wire.emoji = reaction.emoji
            wire.count = UInt32(clamping: reaction.count)
            wire.mine = reaction.isMine
            return wire
        }
        wire.revision = message.shownRevision
        return wire
    }

    private func describe(_ media: MediaReference, at place: MediaPlace, _ wire: inout WireMedia) {
        wire.url = links.url(for: media.blob, in: place)
        wire.type = media.type
        wire.size = media.size
        if let thumbnail = media.look.thumbnail {
            wire.thumbnailURL = links.url(for: thumbnail, in: place)
        }
    }
}

/// The same entries: the client's side.
extension WireViews {
    static func entry(_ wire: WireEntry) throws(ServiceError) -> Entry {
        Entry(
            conversation: try FieldReader.identifier(wire.conversation, "conversation"),
            seq: wire.seq, m: wire.m,
            cid: wire.hasCid ? try FieldReader.identifier(wire.cid, "cid") : nil,
            from: try FieldReader.identifier(wire.from, "from"), atMs: wire.atMs,
            body: try body(wire))
    }

    private static func body(_ wire: WireEntry) throws(ServiceError) -> EntryBody {
        switch wire.body {
        // A kind of later versions changes no message that this one knows.
        case nil: return .edit(target: 0, content: MessageContent(text: ""))
        case .message(let message): return .message(try self.message(message))
        case .edit(let edit):
            return .edit(target: edit.target, content: try content(edit))
        case .erase(let erase): return .erase(target: erase.target)
        case .reaction(let reaction):
            return .annotation(
                target: reaction.target, .reaction(reaction.emoji, isRemoved: reaction.remove))
        case .pin(let pin): return .annotation(target: pin.target, .pin(isRemoved: pin.remove))
        case .callEnded(let ended):
            var end = WireVoiceCallEnd()
            (end.lengthMs, end.participants) = (ended.lengthMs, ended.participants)
            return .annotation(target: ended.target, .callEnd(try VoiceCallEnd(end, "callEnded.")))
        case .expiry(let expiry):
            return .expiry(Expiry(upTo: expiry.upTo, isOfFiles: expiry.filesOnly))
        case .membership(let membership):
            guard let change = MembershipChange(membership.change) else {
                throw ServiceError.invalid("membership.change", "is not known")
            }
            return .membership(
                user: try FieldReader.identifier(membership.user, "membership.user"),
                change: change, role: Role(membership.role) ?? .member)
        case .settings(let settings) where settings.hasEncryption:
            let receiver = settings.encryption.sharedWith
            return .encryption(
                EncryptionChange(
                    keyEpoch: settings.encryption.keyEpoch,
                    sharedWith: receiver.isEmpty
                        ? nil : try FieldReader.identifier(receiver, "encryption.sharedWith")))
        case .settings(let settings) where settings.hasRetention:
            return .retention(settings.retention.retention)
        case .settings(let settings) where settings.hasAvatar || settings.hasDescription_p:
            return .groupProfile(
                GroupProfile(
                    avatar: settings.hasAvatar ? settings.avatar : nil,
                    description: settings.hasDescription_p ? settings.description_p : nil))
        case .settings(let settings):
            var rule: GroupRule?
            if settings.hasOpenHistory { rule = .openHistory(settings.openHistory) }
            if settings.hasOpen { rule = .open(settings.open) }
            if settings.hasAdminsOnly { rule = .adminsOnly(settings.adminsOnly) }
            if settings.hasMembersReply { rule = .membersReply(settings.membersReply) }
            if settings.openPast { rule = .openPast }
            return .settings(title: settings.hasTitle ? settings.title : nil, rule: rule)
        }
    }

    private static func message(_ wire: WireMessage) throws(ServiceError) -> Message {
        var message = Message(
            content: try content(wire), editedAtMs: wire.hasEditedAtMs ? wire.editedAtMs : nil,
            isErased: wire.erased, revision: wire.revision,
            reactions: wire.reactions.map {
                Reaction(emoji: $0.emoji, count: UInt64($0.count), isMine: $0.mine)
            })
        if !wire.replyToUser.isEmpty {
            message.replyToUser = try FieldReader.identifier(wire.replyToUser, "replyToUser")
        }
        return message
    }

    private static func content(_ wire: some WireContent) throws(ServiceError) -> MessageContent {
        let references = try wire.media.map { item throws(ServiceError) in
            MediaReference(
                blob: try FieldReader.identifier(item.blob, "media.blob"), name: item.name,
                type: item.type, size: item.size, look: try FieldReader.look(item, "media"))
        }
        return MessageContent(
            text: wire.text, replyTo: wire.hasReplyTo ? wire.replyTo : nil,
            mentions: try FieldReader.identifiers(wire.mentions, "mentions", max: .max),
            media: references, encrypted: wire.encrypted.isEmpty ? nil : [UInt8](wire.encrypted),
            thread: wire.link, call: try VoiceCall(wire.voiceCall, "call."))
    }
}
