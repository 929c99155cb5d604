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
        var media: [MediaReference] = []
        /// The direct conversation with the user to whom the change goes.
        var pair: ConversationID?
        /// Files of a message that is to be erased.
        var erased: [BlobID] = []
        /// The command will show blobs, so its look-up must hold.
        var showsBlobs = false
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
        if !needsLookUp, !userQueues.isUnderWay(user), isKnownOpen(identity) {
            return propose(command(request, user, Found()), answer: answer)
        }
        let isQueued = userQueues.run(user) { [self] done in
            guard needsLookUp || !isKnownOpen(identity) else {
                propose(command(request, user, Found()), answer: answer)
                return done()
            }
            lookUpAndPropose(request, by: identity, tries: Self.holdTries, answer, done: done)
        }
        if !isQueued { refuse(answer, .overloaded) }
    }

    /// `done` is called when the user's next change may go.
    private func lookUpAndPropose(
        _ request: ChangeRequest, by identity: Identity, tries: Int,
        _ answer: @escaping Answer<CommandResult>, done: @escaping @Sendable () -> Void
    ) {
        let (user, times) = (identity.user, machine.innerTimes)
        lookUp(request, user, freshness(for: request, identity)) { [self] looked in
            switch looked {
            case .success(let found) where found.showsBlobs:
                propose(held(command(request, user, found), since: times)) { [self] result in
                    if result == .success(.refused(.lookUpExpired)), tries > 1 {
                        return lookUpAndPropose(
                            request, by: identity, tries: tries - 1, answer, done: done)
                    }
                    answer(result)
                    done()
                }
            case .success(let found):
                retire(found.erased[...]) { [self] refusal in
                    if let refusal {
                        refuse(answer, refusal)
                    } else {
                        propose(command(request, user, found), answer: answer)
                    }
                    done()
                }
            case .failure(.accountClosed):
                refuse(answer, .accountClosed)
                done()
            case .failure(let error):
                recall(request, user, orRefuse: error, answer)
                done()
            }
        }
    }

    /// Whether the asker's account is open, as far as that is known without the rows.
    private func isKnownOpen(_ identity: Identity) -> Bool {
        let leases = machine.leases
        if identity.confirmed == nil, !cluster.isAlone {
            let (shard, nowMs) = (shards.shard(of: identity.user.slot), monotonicMs)
            let (holds, isRenewalDue) = leases.check(shard, nowMs: nowMs)
            if isRenewalDue {
                confirm(.of([shard])) { if $0 == nil { leases.renew(shard, from: nowMs) } }
            }
            guard holds else { return false }
        }
        return !leases.wasClosed(identity.user)
    }

    /// How new the rows must be for the first look-up.
    private func freshness(for request: ChangeRequest, _ identity: Identity) -> Freshness {
        // Rows that are still being fetched lack more than what is new.
        guard meters.isCaughtUp.load(ordering: .acquiring) else { return .all }
        var slots = isKnownOpen(identity) ? [] : [identity.user.slot]
        switch request {
        // Others' blocks and settings decide.
        case .createDirect, .createGroup, .changeMember(_, _, .some):
            return fresh(.all, for: identity)
        case .message(let message):
            // With an outdated role, an admin would erase a message and leave its files.
            if case .erase = message.change, let conversation = message.conversation {
                slots.append(conversation.slot)
            }
            // Outdated rows would show a file that is condemned.
            slots += message.change.content?.blobs.map(\.slot) ?? []
        case .setGroupProfile(_, let change): slots += change.picture.map { [$0.slot] } ?? []
        case .mark, .setTitle, .setRule, .setRetention, .changeMember: break
        }
        return fresh(.slots(slots))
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
                let isLastTry = freshness == .all || cluster.isAlone
                let looked = quotas.work.measure(.user(user)) {
                    attempt(for: .user(user)) { try lookUp(request, user, $0, isFresh: isLastTry) }
                }
                guard case .failure(let error) = looked, error.code == .notFound, !isLastTry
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
        case .message, .createGroup, .createDirect, .setTitle, .setGroupProfile, .setRule,
            .setRetention:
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
        case .mark, .createDirect, .setGroupProfile, .setRule, .setRetention, .changeMember:
            objection = nil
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
        case .setGroupProfile(_, let change): change.picture != nil
        case .mark, .setTitle, .setRule, .setRetention: false
        }
    }

    /// What the command needs; throws when a user or blob is not there for the asker.
    private func lookUp(
        _ request: ChangeRequest, _ user: UserID, _ queries: Queries, isFresh: Bool
    ) throws -> Found {
        switch request {
        case .message(let message): return try lookUp(message, user, queries, isFresh: isFresh)
        case .createDirect(let peer):
            return Found(pair: try pair(user, peer, queries, isFresh: true))
        case .createGroup(let members, _, let cid):
            // A retry gets the group that exists, whatever its members have decided since.
            if let cid, try queries.change(of: Names.group(user, cid)) != nil { break }
            guard members.count <= configuration.limits.membersPerCall else {
                throw ServiceError(
                    .invalidArgument,
                    "members: at most \(configuration.limits.membersPerCall) a call")
            }
            try queries.refuseGuest(user)
            for member in members { try requireWelcome(user, adding: member, queries) }
        case .changeMember(let conversation, let member, .some):
            guard try queries.isMember(user, of: conversation) else {
                throw ServiceError(.notFound, "no such conversation")
            }
            if try queries.isMember(member, of: conversation) {
                try queries.refuseGuest(member)
            } else {
                try requireWelcome(user, adding: member, queries)
            }
        case .setGroupProfile(_, let change):
            guard let picture = change.picture else { break }
            guard try queries.blob(picture)?.uploader == user, try queries.mayAttach(user, picture)
            else { throw ServiceError(.notFound, "avatar: you have no upload \(picture)") }
            return Found(showsBlobs: true)
        case .mark, .setTitle, .setRule, .setRetention, .changeMember: break
        }
        return Found()
    }

    private func lookUp(
        _ message: MessageRequest, _ user: UserID, _ queries: Queries, isFresh: Bool
    ) throws -> Found {
        var found = Found()
        switch message.target {
        case .user(let peer):
            found.pair = try pair(user, peer, queries, isFresh: isFresh)
        case .conversation(let conversation):
            if case .erase(let target) = message.change {
                found.erased = try queries.mediaOfErasure(conversation, target, by: user)
            }
        }
        if let content = message.change.content {
            found.media = try lookUp(content.media, for: user, queries)
            found.showsBlobs = !found.media.isEmpty
        }
        return found
    }

    /// The direct conversation of two users. Apply checks who may write in one that exists; a new
    /// one depends on the peer's account, and so on fresh rows.
    private func pair(
        _ user: UserID, _ peer: UserID, _ queries: Queries, isFresh: Bool
    ) throws -> ConversationID {
        let pair = try queries.pair(user, peer, names)
        if try queries.change(of: pair) != nil { return pair }
        guard isFresh else { throw ServiceError(.notFound, "no such conversation") }
        try queries.requireWelcome(user, at: peer, names, \.writers)
        return pair
    }

    /// A call may add many people, so the refusal says who it is.
    private func requireWelcome(_ user: UserID, adding member: UserID, _ queries: Queries) throws {
        do {
            try queries.requireWelcome(user, at: member, names, \.adders)
        } catch let error as ServiceError where error == .unwelcome {
            let name = try queries.user(member)?.username ?? "\(member)"
            throw ServiceError(error.code, "\(name) does not let you add them to groups")
        }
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
        case .setGroupProfile(let conversation, let change):
            return .setGroupProfile(conversation: conversation, by: user, change)
        case .setRule(let conversation, let rule):
            return .setRule(conversation: conversation, by: user, rule)
        case .setRetention(let conversation, let choice):
            return .retention(conversation, .choose(by: user, choice))
        case .changeMember(let conversation, let member, let role):
            return .changeMembers(
                conversation: conversation, by: user, users: [member], role: role)
        }
    }

    /// The change with what is known of its files.
    private func fill(_ change: MessageChange, _ media: [MediaReference]) -> MessageChange {
        guard var content = change.content else { return change }
        content.media = media
        return change.with(content)
    }
}
