import Bytes
package import ChatModel

/// A change to the rows of one shard. Commands travel in the replicated log, so what they carry is
/// all that a rule may use besides the rows and the leader's stamp.
///
/// Each feature has a family of commands in its own folder. A command's `define` states its kind,
/// fields, partitions, level, effect and rule in one place, and ``CommandCodec`` reads it back.
package enum Command: Equatable, Sendable {
    /// A change to messages; where it may found a direct conversation, `peer` names the other user.
    case message(in: ConversationID, peer: UserID?, by: Author, MessageChange)
    /// Moves a member's cumulative marks, which read all threads too.
    case mark(
        conversation: ConversationID, user: UserID, delivered: EntrySequence, read: EntrySequence)
    /// Marks only the conversation itself, one thread or one mention.
    case markPart(conversation: ConversationID, user: UserID, MarkChange)
    /// A command that shows blobs. It is refused once its shard's inner time is above `untilMs`:
    /// the look-up that found them holds no longer.
    indirect case held(untilMs: Milliseconds, Command)
    /// A command that may make these bots members. Apply cannot read their accounts.
    indirect case withBots([UserID], Command)
    indirect case user(UserCommand)
    indirect case conversation(ConversationCommand)
    case feed(FeedCommand)
    indirect case blob(BlobCommand)
    indirect case cluster(ClusterCommand)
    indirect case people(PeopleCommand)
    indirect case push(PushCommand)
    indirect case retention(ConversationID, RetentionChange)
    indirect case imported(ConversationID, ImportChange)
    indirect case encryption(EncryptionCommand)
    indirect case program(ProgramCommand)

    /// The command, with the bots that it names if there are any.
    package func with(bots: [UserID]) -> Command { bots.isEmpty ? self : .withBots(bots, self) }

    package var terms: CommandTerms {
        var visitor = CommandVisitor()
        try? define(&visitor)
        return visitor.terms
    }

    /// Throws only what a rule throws.
    func define(_ visitor: inout CommandVisitor) throws {
        switch self {
        case .message(let conversation, let peer, let author, let change):
            visitor.write(kind: change.kind) {
                change.write(in: conversation, peer: peer, by: author, to: &$0)
            }
            try visitor.answeringRule(in: .of(conversation), since: change.level, change.effect) {
                try $0.change(conversation, peer: peer, by: author, change)
            }
        case .mark(let conversation, let user, let delivered, let read):
            visitor.fields(kind: 12, conversation, user, delivered, read)
            try visitor.rule(in: .of(conversation), since: 1, .routine) {
                try $0.mark(conversation, user, delivered: delivered, read: read)
            }
        case .markPart(let conversation, let user, let change):
            visitor.fields(kind: 35, conversation, user, change)
            try visitor.rule(in: .of(conversation), since: 4, .routine) {
                try $0.mark(conversation, user, change)
            }
        case .held(let untilMs, let command):
            visitor.fields(kind: 25, untilMs)
            try visitor.envelope(around: command, untilMs: untilMs)
        case .withBots(let bots, let command):
            visitor.fields(kind: 33, bots)
            visitor.require(level: 3)
            try visitor.envelope(around: command, bots: bots)
        case .user(let command): try command.define(&visitor)
        case .conversation(let command): try command.define(&visitor)
        case .feed(let command): try command.define(&visitor)
        case .blob(let command): try command.define(&visitor)
        case .cluster(let command): try command.define(&visitor)
        case .people(let command):
            visitor.fields(kind: 23)
            try command.define(&visitor)
        case .push(let command):
            visitor.fields(kind: 26)
            try command.define(&visitor)
        case .retention(let conversation, let change):
            visitor.fields(kind: 28, conversation, change)
            try visitor.rule(in: .of(conversation), since: change.level, .urgent) {
                try RetentionRules($0).perform(change, in: conversation)
            }
        case .imported(let conversation, let change):
            visitor.fields(kind: 29, conversation, change)
            try visitor.rule(in: .of(conversation), since: change.level, .addition) {
                try ImportRules($0).perform(change, in: conversation)
            }
        case .encryption(let command):
            visitor.fields(kind: 30)
            try command.define(&visitor)
        case .program(let command):
            visitor.fields(kind: 32)
            try command.define(&visitor)
        }
    }
}

extension MessageChange {
    fileprivate var effect: CommandTerms.Effect {
        switch self {
        case .send, .edit: .addition
        case .erase: .urgent
        case .annotate(_, let annotation): annotation.isRemoved ? .routine : .addition
        }
    }
}
