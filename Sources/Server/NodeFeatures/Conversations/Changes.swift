package import ChatEngine
package import ChatModel
package import NodeCore
package import Session
import ShardStore

/// Takes users' changes to conversations to the log, in the order in which each user made them.
///
/// Most changes need nothing but their own conversation, and are proposed at once. The others wait
/// for a ``ChangeLookUp`` on a read lane or for the ``WriteThrottle``, and their user's later
/// changes queue behind them.
package final class Changes: ChangePort {
    private typealias Found = ChangeLookUp.Found

    private let shards: Shards
    private let quotas: Quotas
    private let throttle: WriteThrottle
    private let lookUp: ChangeLookUp
    private let attachments: Attachments
    private let names: Names
    private let offersCalls: Bool
    private let queues = PerUserQueue(limit: NodeLimits.questionsMax)
    private let keyEpochs: KeyEpochLeases = KeyEpochLeases()

    package init(
        shards: Shards, quotas: Quotas, throttle: WriteThrottle, lookUp: ChangeLookUp,
        attachments: Attachments, names: Names, offersCalls: Bool
    ) {
        self.shards = shards
        self.quotas = quotas
        self.throttle = throttle
        self.lookUp = lookUp
        self.attachments = attachments
        self.names = names
        self.offersCalls = offersCalls
    }

    /// Proposes a change on the asker's behalf.
    package func submit(
        _ request: ChangeRequest, by identity: Identity, answer: @escaping Answer<CommandResult>
    ) {
        let user = identity.user
        if let refusal = quotas.work.refusal(of: .user(user), taking: request.cost) {
            return shards.refuse(answer, refusal)
        }
        if !offersCalls, case .message(let sent) = request, sent.change.content?.isCall == true {
            return answerIfDuplicate(request, user, orRefuse: .callsAreOff, answer)
        }
        // Each question to a request copies it, and most are text that passes all but the rate.
        let isText = request.isTextInConversation
        let rateRefusal = isText || request.countsAsMessage ? quotas.messageRefusal(user) : nil
        if let refusal = rateRefusal
            ?? (isText ? nil : request.nameRefusal ?? callRefusal(request, user))
        {
            return answerIfDuplicate(request, user, orRefuse: refusal, answer)
        }
        let isUsersOnly = !queues.isUnderWay(user)
        if isUsersOnly, throttle.isOpen,
            isText ? shards.isKnownSignedIn(identity) : !needsLookUp(request, identity)
        {
            return shards.propose(lookUp.command(request, user, Found()), answer: answer)
        }
        if !enqueue(request, by: identity, isUsersOnly: isUsersOnly, answer) {
            shards.refuse(answer, .overloaded)
        }
    }

    /// Refuses the changes that wait for the throttle.
    package func stop() { throttle.stop() }

    private func callRefusal(_ request: ChangeRequest, _ user: UserID) -> ServiceError? {
        request.call?.rings == true ? quotas.ringRefusal(user) : nil
    }

    /// Puts a change behind its user's earlier ones; false when too much waits.
    private func enqueue(
        _ request: ChangeRequest, by identity: Identity, isUsersOnly: Bool,
        _ answer: @escaping Answer<CommandResult>
    ) -> Bool {
        let (user, sinceMs) = (identity.user, shards.monotonicMs)
        let bytes = WireSize.of(change: request)
        guard throttle.hold(bytes, isUsersOnly: isUsersOnly) else { return false }
        let isQueued = queues.run(user) { [self] next in
            let done: @Sendable () -> Void = { [throttle] in
                throttle.release(bytes)
                next()
            }
            throttle.awaitTurn(of: user, bytes: bytes, sinceMs: sinceMs) { [self] refusal in
                if let refusal {
                    shards.refuse(answer, refusal)
                } else if needsLookUp(request, identity) {
                    return lookUpAndPropose(
                        request, by: identity, tries: Attachments.triesMax, answer, done: done)
                } else {
                    shards.propose(lookUp.command(request, user, Found()), answer: answer)
                }
                done()
            }
        }
        if !isQueued { throttle.release(bytes) }
        return isQueued
    }

    private func needsLookUp(_ request: ChangeRequest, _ identity: Identity) -> Bool {
        request.needsLookUp(for: identity.user) || !shards.isKnownSignedIn(identity)
            || !keyEpochs.covers(request, nowMs: shards.monotonicMs)
    }

    /// Calls `done` when the user's next change may go.
    private func lookUpAndPropose(
        _ request: ChangeRequest, by identity: Identity, tries: Int,
        _ answer: @escaping Answer<CommandResult>, done: @escaping @Sendable () -> Void
    ) {
        let (user, start) = (identity.user, attachments.beginLookUp())
        let startMs = shards.monotonicMs
        findWithPresentKeys(request, identity, freshness(for: request, identity)) { [self] result in
            if case .success = result { keyEpochs.renew(for: request, from: startMs) }
            switch result {
            case .success(let found) where found.showsBlobs:
                let command = lookUp.command(request, user, found)
                shards.propose(attachments.withDeadline(command, since: start)) { [self] result in
                    if result == .success(.refused(.lookUpExpired)), tries > 1 {
                        return lookUpAndPropose(
                            request, by: identity, tries: tries - 1, answer, done: done)
                    }
                    answer(result)
                    done()
                }
            case .success(let found):
                revokeUploadLinks(found.erased) { [self] refusal in
                    if let refusal {
                        shards.refuse(answer, refusal)
                    } else {
                        let rest = found.erased.isEmpty ? answer : afterChange(answer)
                        shards.propose(lookUp.command(request, user, found), answer: rest)
                    }
                    done()
                }
            case .failure(let error) where error == .accountClosed || error == .signedOut:
                shards.refuse(answer, error)
                done()
            case .failure(let error):
                answerIfDuplicate(request, user, orRefuse: error, answer)
                done()
            }
        }
    }

    /// How new the rows must be for the first look-up.
    private func freshness(for request: ChangeRequest, _ identity: Identity) -> Freshness {
        // Rows that are still being fetched lack more than what is new.
        guard shards.isCaughtUp else { return .all }
        var slots = shards.isKnownSignedIn(identity) ? [] : [identity.user.slot]
        switch request {
        // Others' blocks and settings decide, and their accounts say who can inherit a group.
        case .createDirect, .createGroup, .changeMember(_, _, .some),
            .changeMember(_, identity.user, nil):
            return shards.fresh(.all, for: identity)
        case .message(let message):
            // With an outdated role, an admin would erase a message and leave its files.
            if case .erase = message.change, let conversation = message.conversation {
                slots.append(conversation.slot)
            }
            // Outdated rows would show a file that is condemned.
            slots += message.change.content?.blobs.map(\.slot) ?? []
        case .setGroupProfile(_, let change): slots += change.picture.map { [$0.slot] } ?? []
        case .mark, .markPart, .setTitle, .setRule, .setRetention, .changeMember: break
        }
        return shards.fresh(.slots(slots))
    }

    /// Revokes the uploader's links to the files of a message that is about to be erased. This
    /// comes first: after the erasure, a crash would leave the links valid.
    private func revokeUploadLinks(
        _ blobs: [BlobID], _ next: @escaping @Sendable (ServiceError?) -> Void
    ) {
        let refused: Answer<Void> = { if case .failure(let error) = $0 { next(error) } }
        shards.propose(inTurn: blobs.map { Command.blob(.retireBlob($0)) }, orRefuse: refused) {
            next(nil)
        }
    }

    /// Runs the look-up, and repeats it behind a read barrier if it has compared identities that no
    /// lease vouched for. Only the look-up tells whose identities matter, and a shard that has none
    /// of them may be down.
    private func findWithPresentKeys(
        _ request: ChangeRequest, _ identity: Identity, _ freshness: Freshness,
        _ next: @escaping Answer<Found>
    ) {
        guard request.isEncrypted, !shards.isAlone else {
            return find(request, identity, freshness, next)
        }
        let leased = shards.map.dataShards.compactMap { shard -> ClosedRange<Slot>? in
            guard let slots = shards.map.slots(of: shard, .accounts),
                shards.isLeased(slots.lowerBound)
            else { return nil }
            return shards.map.slots(of: shard, .accounts)
        }
        let confirm: Answer<Found> = unlessRefused(next) { [self] found in
            let unsure = found.readers.map(\.slot).filter { slot in
                !leased.contains { $0.contains(slot) }
            }
            if unsure.isEmpty { return next(.success(found)) }
            find(request, identity, .of(unsure), next)
        }
        find(request, identity, freshness, confirm)
    }

    /// Runs the look-up. What it misses may only not have reached this node yet, so it tries once
    /// more behind a read barrier on all shards.
    private func find(
        _ request: ChangeRequest, _ identity: Identity, _ freshness: Freshness,
        _ next: @escaping Answer<Found>
    ) {
        let (user, isLastTry) = (identity.user, freshness == .all || shards.isAlone)
        let retry: Answer<Found> = { [self] result in
            guard case .failure(let error) = result, !isLastTry,
                error.code == .notFound || request.isEncrypted && !error.isPassing
            else { return next(result) }
            find(request, identity, .all, next)
        }
        shards.readAdmitted(freshness, for: .user(user), retry) { [self] queries in
            guard try queries.isActive(user) else { throw ServiceError.accountClosed }
            try shards.requireSignedIn(identity, queries)
            return try lookUp.find(request, user, queries, isFresh: isLastTry)
        }
    }

    /// Gives the retry of a stored message its first answer, whatever has changed since, and
    /// refuses everything else. Only the rows are asked: a change without its look-up must not get
    /// into the log.
    private func answerIfDuplicate(
        _ request: ChangeRequest, _ user: UserID, orRefuse refusal: ServiceError,
        _ answer: @escaping Answer<CommandResult>
    ) {
        let bytes = WireSize.of(change: request)
        guard case .message(let message) = request, throttle.hold(bytes, isUsersOnly: false) else {
            return shards.refuse(answer, refusal)
        }
        let release: Answer<CommandResult> = { [throttle] in
            throttle.release(bytes)
            answer($0)
        }
        let author = Author(user: user, cid: message.cid)
        let conversations =
            switch message.target {
            case .conversation(let conversation): [conversation]
            case .user(let peer): names.pairs(user, peer)
            }
        let freshness = shards.fresh(conversations)
        shards.readAdmitted(freshness, for: .user(user), ifUnread: refusal, release) { queries in
            for conversation in conversations {
                let sent = try queries.recall(message.change, by: author, in: conversation)
                if let sent { return .sent(sent) }
            }
            throw refusal
        }
    }
}
