package import ChatEngine
package import ChatModel
import NodeCore
package import Platform

/// Turns a user's change into a command.
///
/// Apply reads only the rows of the command's own conversation. What else the command depends on,
/// such as who exists and what a file is, is looked up here before it is proposed.
package final class ChangeLookUp: Sendable {
    /// What was looked up for a change.
    struct Found: Sendable {
        var media: [MediaReference] = []
        /// The direct conversation with the user to whom the change goes.
        var pair: ConversationID?
        /// Files of a message that is to be erased.
        var erased: [BlobID] = []
        /// The command will show blobs, so its look-up must hold.
        var showsBlobs = false
        /// The operator's retention, which apply cannot read, since it lies in another shard.
        var policy: RetentionPolicy = RetentionPolicy()
        /// Who may take over the group that the user leaves.
        var heirs: [UserID] = []
        /// Whoever is to be added may enter an encrypted group.
        var hasIdentity = false
        /// The bots among those whom the command may make members.
        var bots: [UserID] = []
        /// The users whose identities an encrypted message was compared with.
        var readers: [UserID] = []
    }

    private let names: Names
    private let attachments: Attachments
    private let limits: Limits
    private let random: any RandomSource

    package init(names: Names, attachments: Attachments, limits: Limits, random: any RandomSource) {
        self.names = names
        self.attachments = attachments
        self.limits = limits
        self.random = random
    }

    /// Finds what the command needs. Throws if a user or a file does not exist for the asker.
    func find(
        _ request: ChangeRequest, _ user: UserID, _ queries: Queries, isFresh: Bool
    ) throws -> Found {
        switch request {
        case .message(let message):
            return try find(message, user, queries, isFresh: isFresh)
        case .createDirect(let peer):
            return try pair(user, peer, queries, isFresh: true)
        case .createGroup(let members, _, let cid):
            // A retry gets the group that exists, whatever its members have decided since.
            if let cid, try queries.change(of: Names.group(user, cid)) != nil { break }
            guard members.count <= limits.membersPerCall else {
                throw ServiceError.invalid("members", "at most \(limits.membersPerCall) a call")
            }
            try queries.relations.refuseConfined(user)
            try queries.programs.refuseProgram(user)
            try queries.prefetch(members) { try requireWelcome(user, adding: $0, queries) }
            for member in members { try requireWelcome(user, adding: member, queries) }
            return Found(bots: try queries.programs.bots(among: members))
        case .changeMember(let conversation, let member, let role?):
            guard try queries.isMember(user, of: conversation) else {
                throw ServiceError.noConversation
            }
            if role != .member { try queries.relations.refuseConfined(member) }
            if try queries.isMember(member, of: conversation) {
                try queries.relations.refuseGuest(member)
                // They may have left by the time that the command is applied.
                if try queries.account(member).program == .webhook {
                    throw ServiceError.webhookOnlyWrites
                }
                return Found(bots: try queries.programs.bots(among: [member]))
            } else {
                let isReturn =
                    try role == .member
                    && queries.relations.formerGroup(ofGuest: member) == conversation
                try requireWelcome(user, adding: member, mayBeGuest: isReturn, queries)
                return Found(
                    hasIdentity: try queries.encryption.identity(of: member) != nil,
                    bots: try queries.programs.bots(among: [member]))
            }
        case .changeMember(let group, user, nil):
            return Found(heirs: try queries.deletion.heirs(of: user, in: group))
        case .setGroupProfile(_, let change):
            guard let picture = change.picture else { break }
            guard try queries.blobs.blob(picture)?.uploader == user,
                try queries.blobs.mayAttach(user, picture)
            else { throw ServiceError(.notFound, field: "avatar", "you have no upload \(picture)") }
            return Found(showsBlobs: true)
        case .setRetention: return Found(policy: try queries.retention.retentionPolicy())
        case .mark, .markPart, .setTitle, .setRule, .changeMember: break
        }
        return Found()
    }

    private func find(
        _ message: MessageRequest, _ user: UserID, _ queries: Queries,
        isFresh: Bool
    ) throws -> Found {
        var found = Found()
        switch message.target {
        case .user(let peer):
            found = try pair(user, peer, queries, isFresh: isFresh)
        case .conversation(let conversation):
            if case .erase(let target) = message.change {
                found.erased = try queries.blobs.mediaOfErasure(conversation, target, by: user)
            }
        }
        if let content = message.change.content {
            if let encrypted = content.encrypted.flatMap({ EncryptedMessage($0) }),
                let conversation = message.conversation ?? found.pair
            {
                if message.conversation == nil, try !queries.isMember(user, of: conversation) {
                    throw ServiceError(.staleKeyEpoch, "this conversation has no key epoch")
                }
                found.readers = try queries.encryption.readers(
                    of: encrypted, by: user, in: conversation)
            }
            found.media = try attachments.lookUp(
                content.media, areEncrypted: content.isEncrypted, for: user, queries)
            found.showsBlobs = !found.media.isEmpty
        }
        return found
    }

    /// The direct conversation of two users. Apply checks who may write in one that exists; a new
    /// one depends on the peer's account, and so on fresh rows.
    private func pair(
        _ user: UserID, _ peer: UserID, _ queries: Queries, isFresh: Bool
    ) throws -> Found {
        let pair = try queries.relations.pair(user, peer, names)
        if try queries.change(of: pair) != nil { return Found(pair: pair) }
        guard isFresh else { throw ServiceError.noConversation }
        try queries.relations.requireWelcome(user, at: peer, names, \.writers)
        return Found(pair: pair, bots: try queries.programs.bots(among: [user, peer]))
    }

    /// A call may add many people, so the refusal says who it is.
    private func requireWelcome(
        _ user: UserID, adding member: UserID, mayBeGuest: Bool = false, _ queries: Queries
    ) throws {
        do {
            try queries.relations.requireWelcome(
                user, at: member, mayBeGuest: mayBeGuest, names, \.adders)
        } catch let error as ServiceError where error == .unwelcome {
            let name = try queries.user(member)?.username ?? "\(member)"
            throw ServiceError(error.code, "\(name) does not let you add them to groups")
        }
    }

    /// The command for a change, with what was found for it.
    func command(_ request: ChangeRequest, _ user: UserID, _ found: Found) -> Command {
        bareCommand(request, user, found).with(bots: found.bots)
    }

    private func bareCommand(_ request: ChangeRequest, _ user: UserID, _ found: Found) -> Command {
        switch request {
        case .message(let message):
            let by = Author(user: user, cid: message.cid)
            let change = fill(message.change, found.media)
            switch message.target {
            case .conversation(let conversation):
                return .message(in: conversation, peer: nil, by: by, change)
            case .user(let peer):
                let pair = found.pair ?? names.newPair(user, peer)
                return .message(in: pair, peer: peer, by: by, change)
            }
        case .markPart(let conversation, let change):
            return .markPart(conversation: conversation, user: user, change)
        case .mark(let mark) where mark.keepsThreads:
            let change = MarkChange.conversation(
                delivered: mark.delivered ?? 0, read: mark.read ?? 0)
            return .markPart(conversation: mark.conversation, user: user, change)
        case .mark(let mark):
            return .mark(
                conversation: mark.conversation, user: user, delivered: mark.delivered ?? 0,
                read: mark.read ?? 0)
        case .createDirect(let peer):
            return .conversation(
                .createDirect(
                    conversation: found.pair ?? names.newPair(user, peer), by: user, peer: peer))
        case .createGroup(let members, let title, let cid):
            let cid = cid ?? ClientMessageID(hash: random.bytes(16))
            return .conversation(
                .createGroup(
                    NewGroup(
                        conversation: Names.group(user, cid), creator: user,
                        members: members.filter { $0 != user }, title: title)))
        case .setTitle(let conversation, let title):
            return .conversation(.setTitle(conversation: conversation, by: user, title: title))
        case .setGroupProfile(let conversation, let change):
            return .conversation(.setGroupProfile(conversation: conversation, by: user, change))
        case .setRule(let conversation, let rule):
            return .conversation(.setRule(conversation: conversation, by: user, rule))
        case .setRetention(let conversation, let choice):
            return .retention(conversation, .chooseUnder(found.policy, by: user, choice))
        case .changeMember(let group, _, nil) where !found.heirs.isEmpty:
            return .people(.leave(group, user, heirs: found.heirs))
        case .changeMember(let group, let member, let role?) where found.hasIdentity:
            return .encryption(.addMember(group, by: user, user: member, role))
        case .changeMember(let conversation, let member, let role):
            return .conversation(
                .changeMembers(
                    conversation: conversation, by: user, users: [member], role: role))
        }
    }

    /// The change with what is known of its files.
    private func fill(_ change: MessageChange, _ media: [MediaReference]) -> MessageChange {
        guard var content = change.content, content.hasMedia || !media.isEmpty else {
            return change
        }
        content.media = media
        return change.with(content)
    }
}
