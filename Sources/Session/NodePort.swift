package import ChatModel
package import FanOut

/// Who asks: a user on a device, let in by a token or ticket.
package struct Identity: Equatable, Sendable {
    /// Who.
    package var user: UserID
    /// On which device.
    package var device: DeviceID
    /// When the token ends.
    package var expiresAtMs: Milliseconds
    /// Which of the cluster's keys proved it.
    package var key: UInt64 = 0
    /// The rows that are known to be up to date for this one HTTP request, beside the user's own.
    /// Nil on a socket, where each question needs its own read barrier.
    package var confirmed: ReadScope?

    package init(user: UserID, device: DeviceID, expiresAtMs: Milliseconds) {
        self.user = user
        self.device = device
        self.expiresAtMs = expiresAtMs
    }
}

/// The rows that a request reads.
package enum ReadScope: Equatable, Sendable {
    case slots([Slot])
    case all

    /// What a search reads. Any shard may know the name behind `from:`.
    package static func search(_ text: String, in conversation: ConversationID?) -> ReadScope {
        guard let conversation, !text.lowercased().contains("from") else { return .all }
        return .slots([conversation.slot])
    }
}

/// What sessions and HTTP routes need from a node. `ChatNode` implements it; tests fake it.
///
/// Every call returns at once; the answer comes exactly once, on some other thread (never inline).
/// A full queue answers `unavailable` with a retry time. Nothing here blocks.
package protocol NodePort: Sendable {
    /// What the node answers in `hello`, `me` and `/status`.
    var facts: NodeFacts { get }

    // Accounts
    func register(_ request: Registration, answer: @escaping Answer<SignedIn>)
    /// Refuses as `register` would for the invitation or the user name.
    func checkName(of request: Registration, answer: @escaping Answer<Void>)
    func signIn(_ request: SignInRequest, answer: @escaping Answer<SignedIn>)
    func refresh(_ identity: Identity, answer: @escaping Answer<SignedIn>)
    func signOut(_ identity: Identity, device: DeviceID, answer: @escaping Answer<Void>)
    func issueTicket(_ identity: Identity, answer: @escaping Answer<Ticket>)
    /// Checks a token or a single-use ticket against its signature, life and the revoked devices.
    /// Its read barrier also covers `scope`, so that the question that follows needs none.
    func authenticate(
        _ proof: AuthProof, reading scope: ReadScope?, answer: @escaping Answer<Identity>)
    func updateProfile(
        _ identity: Identity, _ request: ProfileRequest, answer: @escaping Answer<UserView>)

    // People
    func people(
        _ request: PeopleRequest, by identity: Identity, answer: @escaping Answer<PeopleAnswer>)
    /// The caller has checked that an operator asks: this account, or nil for the operator's token.
    func operate(
        _ request: OperatorRequest, by identity: Identity?, answer: @escaping Answer<PeopleAnswer>)
    /// Shows an invitation that works to a stranger who knows its code.
    func invitation(
        _ id: InvitationID, from network: String, answer: @escaping Answer<InvitationView>)

    // Changes
    /// Proposes a send, edit, erase, mark, conversation or member change on the asker's behalf.
    func submit(
        _ request: ChangeRequest, by identity: Identity, answer: @escaping Answer<CommandResult>)

    // Questions
    func users(
        _ ids: [UserID], for identity: Identity, answer: @escaping Answer<[UserView]>)
    func user(
        named name: String, for identity: Identity, answer: @escaping Answer<[UserView]>)
    func devices(_ identity: Identity, answer: @escaping Answer<[DeviceView]>)
    func conversation(
        _ id: ConversationID, for identity: Identity, answer: @escaping Answer<ConversationView>)
    /// Those that the user belongs to, or the groups that they left; the one with the newest entry
    /// first.
    func conversations(
        for identity: Identity, haveLeft: Bool, cursor: String?, limit: Int,
        answer: @escaping Answer<ListView<ConversationView>>)
    func members(
        of id: ConversationID, for identity: Identity, cursor: String?, limit: Int,
        answer: @escaping Answer<ListView<MemberView>>)
    func marks(
        of id: ConversationID, for identity: Identity, cursor: String?, limit: Int,
        answer: @escaping Answer<ListView<MarkView>>)
    func page(
        _ id: ConversationID, _ anchor: PageAnchor, limit: Int, for identity: Identity,
        answer: @escaping Answer<PageView>)
    /// The next conversations after `last` that changed above a position. The answer is at least as
    /// new as every event already delivered to the asker's sessions; `unauthenticated` when the
    /// device was signed out.
    func changes(
        since position: FeedPosition, after last: ConversationID?, for identity: Identity,
        answer: @escaping Answer<FeedChanges>)
    /// How far events were handed to the event loops before this answer. It reads no rows.
    func feedPosition(answer: @escaping Answer<FeedPosition>)
    func presence(
        of users: [UserID], for identity: Identity, answer: @escaping Answer<[PresenceView]>)

    /// Messages that the asker may read now and that are as asked, see ``SearchQuery``.
    func search(
        _ query: SearchQuery, for identity: Identity, answer: @escaping Answer<SearchView>)

    // Live sessions
    /// Acts on a notice from the session at `endpoint`.
    func tell(_ notice: SessionNotice, from endpoint: SessionEndpoint)
    /// Ephemeral events of these conversations and users from now on; answers one presence each.
    func watch(
        _ endpoint: SessionEndpoint, conversations: [ConversationID], users: [UserID],
        for identity: Identity, answer: @escaping Answer<[PresenceView]>)

    /// Takes time that the front end spent on a user's requests out of their share; how long they
    /// should rest when nothing is left of it.
    @discardableResult
    func charge(_ user: UserID, microseconds: Int) -> Milliseconds?

    // The data as a whole; the caller has checked that an operator asks, or the export's reader
    /// The answer is the bytes of a `BackupAnswer`.
    func backUp(_ request: BackupRequest, answer: @escaping Answer<[UInt8]>)
    func take(_ request: ImportRequest, answer: @escaping Answer<ImportAnswer>)
    /// One conversation or all, as a user may read them, or (nil) whole.
    func export(
        _ conversation: ConversationID?, for reader: UserID?,
        answer: @escaping Answer<any ExportPort>)

    // Media
    func beginUpload(
        _ request: UploadRequest, by identity: Identity, answer: @escaping Answer<any UploadPort>)
    func createUpload(
        _ request: UploadRequest, by identity: Identity, answer: @escaping Answer<UploadState>)
    func resumeUpload(
        _ blob: BlobID, by identity: Identity, answer: @escaping Answer<any ResumePort>)
    func cancelUpload(_ blob: BlobID, by identity: Identity, answer: @escaping Answer<Void>)
    func openBlob(_ access: BlobAccess, answer: @escaping Answer<any BlobPort>)
    /// Signs media URLs.
    var links: any MediaLinks { get }
}

/// A ZIP archive that is made while it is read. Calls come one at a time.
package protocol ExportPort: Sendable {
    /// What to call the file.
    var name: String { get }
    /// The next bytes, which may be none; nil at the end.
    func next(answer: @escaping Answer<[UInt8]?>)
}

/// What a node says about itself. A class, so that all sessions share one copy.
package final class NodeFacts: Sendable {
    /// Its id.
    package let id: String
    /// Changes only after a restore from backup.
    package let epoch: UInt64
    /// What it takes from clients.
    package let limits: Limits
    /// Configured public URL, or nil: follow the request's Host.
    package let publicURL: String?

    package init(id: String, epoch: UInt64, limits: Limits, publicURL: String?) {
        self.id = id
        self.epoch = epoch
        self.limits = limits
        self.publicURL = publicURL
    }
}

/// A single-use way in for a browser's socket.
package struct Ticket: Equatable, Sendable {
    /// The secret, in Base64URL.
    package var ticket: String
    /// When it ends: milliseconds since 1970.
    package var expiresAtMs: Milliseconds

    package init(ticket: String, expiresAtMs: Milliseconds) {
        self.ticket = ticket
        self.expiresAtMs = expiresAtMs
    }
}
