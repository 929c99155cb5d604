import ChatEngine
package import ChatModel
import Platform
package import Session
import ShardStore
import Synchronization

/// Changes to conversations: what the log cannot know from the command's own partition (who exists,
/// what a blob is) is looked up before the command is proposed.
extension ChatNode {
    /// What was looked up for a change.
    private struct Found: Sendable {
        var media: [BlobID: BlobRecord] = [:]
        /// The direct conversation with the user to whom the change goes.
        var pair: ConversationID?
        /// Files of a message that is to be erased.
        var erased: [BlobID] = []
    }

    /// Proposes a change on the asker's behalf.
    ///
    /// One user's changes are proposed in the order in which they were submitted: while one of them
    /// is being looked up, the later ones go the same way behind it. What is refused here is first
    /// looked for among the sends that are kept: a repeat is answered whatever has changed since.
    package func submit(
        _ request: ChangeRequest, by identity: Identity, answer: @escaping Answer<CommandResult>
    ) {
        let user = identity.user
        let cost = WorkShares.change + WorkShares.telling * Self.named(in: request)
        if let refusal = quotas.work.refusal(of: .user(user), taking: cost) {
            return refuse(answer, refusal)
        }
        if let refusal = rateRefusal(request, identity) ?? nameRefusal(request) {
            return recall(request, user, orRefuse: refusal, answer)
        }
        let needsLookUp = Self.needsLookUp(request)
        if !needsLookUp, !userQueues.isUnderWay(user) {
            return propose(command(request, user, Found()), answer: answer)
        }
        let isQueued = userQueues.run(user) { [self] done in
            guard needsLookUp else {
                propose(command(request, user, Found()), answer: answer)
                return done()
            }
            lookUp(request, user, freshness(for: request)) { [self] looked in
                switch looked {
                case .success(let found):
                    retire(found.erased[...]) { [self] refusal in
                        if let refusal {
                            refuse(answer, refusal)
                        } else {
                            propose(command(request, user, found), answer: answer)
                        }
                        done()
                    }
                case .failure(let error):
                    recall(request, user, orRefuse: error, answer)
                    done()
                }
            }
        }
        if !isQueued { refuse(answer, .overloaded) }
    }

    /// How new the rows must be for the first look-up.
    private func freshness(for request: ChangeRequest) -> Freshness {
        // Rows that are still being fetched lack more than what is new.
        guard meters.isCaughtUp.load(ordering: .acquiring) else { return .all }
        // With an outdated role, an admin would erase a message and leave its files.
        guard case .message(let message) = request, case .erase = message.change,
            let conversation = message.conversation
        else { return .any }
        return fresh(conversation)
    }

    /// Ends the links of uploads before the message that shows them is erased: behind it nobody
    /// might be there to do it.
    private func retire(
        _ blobs: ArraySlice<BlobID>, _ next: @escaping @Sendable (ServiceError?) -> Void
    ) {
        guard let blob = blobs.first, cluster.level >= .discreet else { return next(nil) }
        propose(.retireBlob(blob)) { [self] result in
            switch result {
            case .success(.refused(let error)), .failure(let error): next(error)
            case .success: retire(blobs.dropFirst(), next)
            }
        }
    }

    /// Looks up what a change needs in the rows as they are here; what is not found there may only
    /// not have come here yet, and is looked for once more in rows that are up to date.
    private func lookUp(
        _ request: ChangeRequest, _ user: UserID, _ freshness: Freshness,
        _ next: @escaping @Sendable (Result<Found, ServiceError>) -> Void
    ) {
        confirm(freshness) { [self] error in
            if let error { return next(.failure(error)) }
            let isQueued = readers.run(for: .user(user)) { [self] in
                let looked = quotas.work.measure(.user(user)) {
                    attempt { try lookUp(request, user, $0) }
                }
                guard case .failure(let error) = looked, error.code == .notFound,
                    case .any = freshness, !cluster.isAlone
                else { return next(looked) }
                lookUp(request, user, .all, next)
            }
            if !isQueued { later { next(.failure(.overloaded)) } }
        }
    }

    /// Answers a repeat of a change to messages that is kept, and refuses everything else. The rows
    /// answer alone: what was not looked up must not get into the log.
    private func recall(
        _ request: ChangeRequest, _ user: UserID, orRefuse refusal: ServiceError,
        _ answer: @escaping Answer<CommandResult>
    ) {
        guard case .message(let message) = request else { return refuse(answer, refusal) }
        let author = Author(user: user, cid: message.cid)
        let conversations =
            switch message.target {
            case .conversation(let conversation): [conversation]
            case .user(let peer): names.pairs(user, peer)
            }
        let wanted = Set(conversations.map { shards.shard(of: $0.slot) }).sorted()
        confirm(.of(wanted)) { [self] error in
            if error != nil { return refuse(answer, refusal) }
            let isQueued = readers.run(for: .user(user)) { [self] in
                let recalled = quotas.work.measure(.user(user)) {
                    attempt { queries throws -> Sent? in
                        for conversation in conversations {
                            let sent = try queries.recall(
                                message.change, by: author, in: conversation)
                            if let sent { return sent }
                        }
                        return nil
                    }
                }
                switch recalled {
                case .success(let sent?): answer(.success(.sent(sent)))
                case .success(nil): answer(.failure(refusal))
                case .failure(let error): answer(.failure(error))
                }
            }
            if !isQueued { refuse(answer, refusal) }
        }
    }

    private func rateRefusal(_ request: ChangeRequest, _ identity: Identity) -> ServiceError? {
        switch request {
        case .message, .createGroup, .createDirect, .setTitle, .setHistory:
            messageRefusal(identity.user)
        case .mark, .changeMember: nil
        }
    }

    /// Takes one from the messages that a user may send in a while; what to say when none is left.
    func messageRefusal(_ user: UserID) -> ServiceError? {
        guard configuration.limits.isRateLimited else { return nil }
        return quotas.messages.take(user, nowMs: seams.clock.wallMilliseconds()).map {
            ServiceError(.rateLimited, "too many messages; slow down", retryAfterMs: $0)
        }
    }

    /// How many people a change names who are not in the conversation yet.
    private static func named(in request: ChangeRequest) -> Int {
        if case .createGroup(let members, _, _) = request { members.count } else { 0 }
    }

    private func nameRefusal(_ request: ChangeRequest) -> ServiceError? {
        let objection: String?
        switch request {
        case .createGroup(_, let title, _), .setTitle(_, let title):
            objection = ShownName.objection(to: title, field: "title")
        case .message(let message):
            objection =
                message.change.content?.media.lazy
                .compactMap { ShownName.objection(to: $0.name, field: "media.name") }.first
        case .mark, .createDirect, .setHistory, .changeMember: objection = nil
        }
        return objection.map { ServiceError(.invalidArgument, $0) }
    }

    private static func needsLookUp(_ request: ChangeRequest) -> Bool {
        switch request {
        case .createDirect, .createGroup: true
        case .message(let message):
            if case .erase = message.change {
                true
            } else {
                message.conversation == nil || message.change.content?.media.isEmpty == false
            }
        case .changeMember(_, _, let role): role != nil
        case .mark, .setTitle, .setHistory: false
        }
    }

    /// What the command needs; throws when a user or blob is not there for the asker.
    private func lookUp(
        _ request: ChangeRequest, _ user: UserID, _ queries: Queries
    ) throws -> Found {
        switch request {
        case .message(let message): return try lookUp(message, user, queries)
        case .createDirect(let peer):
            try requireUsers([peer], queries)
            return Found(pair: try pair(user, peer, queries))
        case .createGroup(let members, _, _):
            guard members.count <= configuration.limits.membersPerCall else {
                throw ServiceError(
                    .invalidArgument,
                    "members: at most \(configuration.limits.membersPerCall) a call")
            }
            try requireUsers(members, queries)
        case .changeMember(_, let member, _): try requireUsers([member], queries)
        case .mark, .setTitle, .setHistory: break
        }
        return Found()
    }

    private func lookUp(
        _ message: MessageRequest, _ user: UserID, _ queries: Queries
    ) throws -> Found {
        var found = Found()
        switch message.target {
        case .user(let peer):
            try requireUsers([peer], queries)
            found.pair = try pair(user, peer, queries)
        case .conversation(let conversation):
            if case .erase(let target) = message.change {
                found.erased = try queries.mediaOfErasure(conversation, target, by: user)
            }
        }
        if let content = message.change.content {
            found.media = try records(content, user, queries)
        }
        return found
    }

    /// The direct conversation of two users, that which is there or a new one.
    private func pair(
        _ user: UserID, _ peer: UserID, _ queries: Queries
    ) throws -> ConversationID {
        try names.pairs(user, peer).first { try queries.change(of: $0) != nil }
            ?? names.newPair(user, peer)
    }

    private func requireUsers(_ users: [UserID], _ queries: Queries) throws {
        for user in users where try queries.user(user) == nil {
            throw ServiceError(.notFound, "no user \(user)")
        }
    }

    private func records(
        _ content: MessageContent, _ user: UserID, _ queries: Queries
    ) throws -> [BlobID: BlobRecord] {
        guard content.media.count <= configuration.limits.mediaPerMessage else {
            throw ServiceError(
                .invalidArgument, "media: at most \(configuration.limits.mediaPerMessage)")
        }
        var records: [BlobID: BlobRecord] = [:]
        for reference in content.media {
            guard let record = try queries.blob(reference.blob),
                try queries.mayAttach(user, reference.blob)
            else { throw ServiceError(.notFound, "no blob \(reference.blob)") }
            records[reference.blob] = record
        }
        return records
    }

    private func command(
        _ request: ChangeRequest, _ user: UserID, _ found: Found
    ) -> Command {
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
        case .mark(let mark):
            return .mark(
                conversation: mark.conversation, user: user, delivered: mark.delivered ?? 0,
                read: mark.read ?? 0)
        case .createDirect(let peer):
            return .createDirect(
                conversation: found.pair ?? names.newPair(user, peer), by: user, peer: peer)
        case .createGroup(let members, let title, let cid):
            let cid = cid ?? ClientMessageID(hash: seams.random.bytes(16))
            return .createGroup(
                NewGroup(
                    conversation: Names.group(user, cid), creator: user,
                    members: members.filter { $0 != user }, title: title))
        case .setTitle(let conversation, let title):
            return .setTitle(conversation: conversation, by: user, title: title)
        case .setHistory(let conversation, let isOpen):
            return .setHistory(conversation: conversation, by: user, isOpen: isOpen)
        case .changeMember(let conversation, let member, let role):
            return .changeMembers(
                conversation: conversation, by: user, users: [member], role: role)
        }
    }

    /// The change with what is known of its files.
    private func fill(_ change: MessageChange, _ records: [BlobID: BlobRecord]) -> MessageChange {
        guard var content = change.content else { return change }
        content.media = content.media.map { reference in
            guard let record = records[reference.blob] else { return reference }
            return MediaReference(
                blob: reference.blob, name: reference.name, type: record.type, size: record.size,
                width: record.width, height: record.height)
        }
        return change.with(content)
    }
}
