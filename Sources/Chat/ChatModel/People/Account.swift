package import Bytes

/// Whom a person allows something.
package enum Circle: UInt8, CaseIterable, PortableCase {
    case everyone = 1
    case friends = 2
    case nobody = 3

    /// Whether it holds somebody.
    package func includes(isFriend: Bool) -> Bool {
        self == .everyone || (self == .friends && isFriend)
    }
}

/// Names the kind of ``SubjectID``.
package enum SubjectKind {}
/// A person at the organisation's provider: the hash of issuer and subject.
package typealias SubjectID = Identifier<SubjectKind>

/// What an account is and may do. Most accounts have the defaults, and no row.
package struct Account: Equatable, PortableRecord {
    /// Whether it can be used.
    package enum Status: UInt8, PortableCase {
        case active = 1
        case disabled = 2
        case deleted = 3
        /// Deleted with its messages.
        case erased = 4
    }

    /// How its owner proves who they are.
    package enum Kind: Equatable, Portable, FieldRecord {
        case password
        /// By the one token that they got. They see one conversation.
        case guest(ConversationID, untilMs: Milliseconds)
        case provider(SubjectID)
        /// By its token.
        case bot
        /// By the secret in its URL.
        case webhook(WebhookOrigin)

        package init(from reader: inout ByteReader) throws(DecodeError) {
            switch try reader.readByte() {
            case 1: self = .password
            case 2: self = try reader.read(Self.guest)
            case 3: self = try reader.read(Self.provider)
            case 4: self = .bot
            case 5: self = try reader.read(Self.webhook)
            default: throw reader.unknown("account kind")
            }
        }

        package func write(to writer: inout ByteWriter) {
            switch self {
            case .password: writer.write(kind: 1)
            case .guest(let group, let untilMs): writer.write(kind: 2, group, untilMs)
            case .provider(let subject): writer.write(kind: 3, subject)
            case .bot: writer.write(kind: 4)
            case .webhook(let origin): writer.write(kind: 5, origin)
            }
        }

        package var fields: RowFields {
            switch self {
            case .password: ["kind": "password".asWord]
            case .guest(let group, let ms):
                ["kind": "guest".asWord, "conversation": group, "untilMs": ms.asTime]
            case .provider(let subject): ["kind": "provider".asWord, "subject": subject]
            case .bot: ["kind": "bot".asWord]
            case .webhook(let origin):
                (["kind": "webhook".asWord] as RowFields).adding(origin.fields)
            }
        }
    }

    /// Whether it is kept to the conversations that others put it in. The numbers are its flags.
    package enum Restriction: UInt8, Sendable {
        case undecided = 0
        case imposed = 4
        /// An operator has decided against it, so no later import imposes it.
        case lifted = 8
    }

    /// Only active accounts have devices.
    package var status: Status
    /// Never changes.
    package var kind = Kind.password
    /// May manage accounts, invitations and reports.
    package var isOperator = false
    /// They have answered a client's offer to set up encryption, so no device repeats it.
    package var wasOfferedEncryption = false
    /// An import imposes it on the guests of another program.
    package var restriction = Restriction.undecided
    /// It has lost an operator's rights, at level 5 or later.
    package var wasOperator = false
    /// Its last ``Dismissal`` was to keep the bots and webhooks whose secrets it knows.
    package var sparesPrograms = false
    /// Who may write to them unasked.
    package var writers = Circle.everyone
    /// Who may add them to groups.
    package var adders = Circle.everyone
    /// Groups that a new account is still to join.
    package var admissions: [Admission] = []
    /// When the shard's leader is to finish what a change means for other partitions.
    package var choreDueMs: Milliseconds?
}

// With an initializer in its body, the type would have no memberwise one.
extension Account {
    /// Takes every field, so that the engine's rules for going back can name them all.
    package static let memberwise = Self.init(
        status:kind:isOperator:wasOfferedEncryption:restriction:wasOperator:sparesPrograms:writers:
        adders:admissions:choreDueMs:)

    package init() { self.init(status: .active) }

    /// Whether it is gone for good.
    package var isDeleted: Bool { status == .deleted || status == .erased }

    /// When a guest's time ends; nil for others.
    package var guestUntilMs: Milliseconds? {
        if case .guest(_, let untilMs) = kind { untilMs } else { nil }
    }

    /// Whether it is a guest's.
    package var isGuest: Bool { guestUntilMs != nil }

    /// Whether it finds no people and no open groups, and gets no say in a group.
    package var isRestricted: Bool { restriction == .imposed }

    /// The kind of program that uses it; nil for a person's.
    package var program: ProgramKind? {
        switch kind {
        case .bot: .bot
        case .webhook: .webhook
        case .password, .guest, .provider: nil
        }
    }

    package static var blank: Self { Self() }

    package mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        coder.show(kind.fields)
        try coder.field("status", &status)
        try coder.field(&kind)
        var flags =
            restriction.rawValue | UInt8(isOperator ? 1 : 0) | UInt8(wasOfferedEncryption ? 2 : 0)
        flags |= UInt8(wasOperator ? 32 : 0) | UInt8(sparesPrograms ? 64 : 0)
        try coder.field(&flags)
        (isOperator, wasOfferedEncryption) = (flags & 1 != 0, flags & 2 != 0)
        (wasOperator, sparesPrograms) = (flags & 32 != 0, flags & 64 != 0)
        restriction = Restriction(rawValue: flags & 12) ?? .undecided
        try coder.require(restriction.rawValue == flags & ~(3 | 32 | 64), "account flags")
        coder.show(["isOperator": isOperator])
        try coder.field("writers", &writers)
        try coder.field("adders", &adders)
        try coder.field("admissions", &admissions)
        try coder.field("choreDueMs", &choreDueMs, shown: \.?.asTime)
        coder.show([
            "encryption": wasOfferedEncryption ? "offered".asWord : nil,
            "restriction": restriction == .undecided ? nil : "\(restriction)".asWord,
            "wasOperator": wasOperator ? true : nil, "sparesPrograms": sparesPrograms ? true : nil,
        ])
    }
}

/// What lets the server ask the provider whether an account is still open.
package struct Grant: Equatable, PortableRecord {
    /// The refresh token; empty if the provider gave none.
    package var token: String
    /// When to ask next.
    package var dueMs: Milliseconds

    package init(token: String, dueMs: Milliseconds) {
        self.token = token
        self.dueMs = dueMs
    }

    package static var blank: Self { Self(token: "", dueMs: 0) }

    package mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        try coder.field("token", &token, shown: \.asSecret)
        try coder.field("dueMs", &dueMs, shown: \.asTime)
    }
}
