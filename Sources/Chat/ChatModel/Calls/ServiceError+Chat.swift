/// The refusals that several parts of the chat share.
extension ServiceError {
    /// For a command that came too late for its blobs; the node looks them up again.
    package static let lookUpExpired = ServiceError(
        .unavailable, "the files had to be looked up again: repeat the request",
        reason: "look_up_expired", retryAfterMs: 1_000
    )
    /// For what users add while the disk has no room for it.
    package static let diskIsFull = ServiceError(
        .readOnly, "the server's disk is full; try again later", retryAfterMs: 60_000)
    /// For a reaction that its asker has put on the message before.
    package static let sameReaction = ServiceError(
        .conflict, field: "emoji", "your reaction is already there", reason: "already_reacted")
    /// For the removal of a reaction that its asker does not have on the message.
    package static let noReaction = ServiceError(
        .conflict, field: "emoji", "your reaction is not there", reason: "no_reaction")
    /// For a block and for a setting alike.
    package static let unwelcome = ServiceError(
        .permissionDenied, "this person does not accept messages or requests from you",
        reason: "unwelcome")
    /// For whatever a disabled or deleted account asks.
    package static let accountClosed = ServiceError(
        .permissionDenied, "this account is closed: ask the operator of this server",
        reason: "account_closed")
    /// For whatever a device asks that is no longer signed in.
    package static let signedOut = ServiceError(
        .unauthenticated, "this device was signed out", reason: "signed_out")
    /// For a plain message, draft or import in an encrypted conversation.
    package static let onlyEncrypted = ServiceError(
        .permissionDenied, "this conversation is encrypted and takes no plain text")
    /// For what a bot asks about passwords, devices, invitations and the like.
    package static let onlyPeople = ServiceError(
        .permissionDenied, "a bot may not do this: an operator manages its account")
    /// For whatever treats a webhook as more than a sender.
    package static let webhookOnlyWrites = ServiceError(
        .conflict, "this is a webhook, which only writes to the group that it was made for")
    /// For a name that is no bot's.
    package static let noBot = ServiceError(
        .notFound, "no such bot: 'magpie admin bot list' shows all")
    /// For an id that is no webhook's, or that of one which is revoked.
    package static let noWebhook = ServiceError(.notFound, "no such webhook")
    /// For a code that is unknown, expired, used up or revoked.
    package static let invitationOver = ServiceError(
        .notFound, "this invitation is not valid any more: ask for another",
        reason: "invitation_over")

    /// What a client hears of this error behind its call's first change. A refusal would say that
    /// nothing has changed, so it becomes an unknown outcome, which clients repeat. A call must
    /// therefore look for objections before it changes anything: then only a race ends here, and
    /// the repeat is refused plainly.
    package var afterChange: ServiceError {
        if code == .noQuorum { return self }
        return ServiceError(
            .noQuorum, "the change is made, at least in part, but then: \(detail)",
            retryAfterMs: retryAfterMs)
    }

    /// Runs a step of a call. If the call `hasChanged` something, the step throws ``afterChange``.
    package static func step<Value>(
        hasChanged: Bool, _ body: () async throws -> Value
    ) async throws -> Value {
        do {
            return try await body()
        } catch let error as ServiceError where hasChanged {
            throw error.afterChange
        }
    }
}
