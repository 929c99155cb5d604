package import Bytes

/// An invitation's random id, which is also the code in its link.
package typealias InvitationID = Identifier<Invitation>

/// A link that lets people into the server or into one group.
package struct Invitation: Equatable, PortableRecord {
    /// What its maker chooses.
    package struct Terms: Equatable, Sendable {
        /// The group, if it leads to one.
        package var conversation: ConversationID?
        /// How many people may use it; 0 for any number.
        package var uses: UInt64 = 1
        /// Its end. In a request, a small number is a duration from now.
        package var expiresMs: Milliseconds = 7 * 86_400_000
        /// It makes guests who stay until then, and no accounts. May be a duration, too.
        package var guestUntilMs: Milliseconds?
        /// It works only while there is no account, and makes an operator.
        package var isFirstAccount = false
        /// It makes no account, but gives this imported one to whoever uses it first.
        package var account: UserID?

        /// One account, within a week.
        package init() {}
    }

    /// Whoever knows it is invited.
    package var id: InvitationID
    /// Nil if it was made with the operator's token.
    package var maker: UserID?
    /// The number of the cluster's key at the time: a new key ends all invitations.
    package var key: UInt64
    /// With times since 1970.
    package var terms: Terms
    /// How many people have used it.
    package var used: UInt64 = 0
    /// The operators, other than its maker, to whom a list has shown its code.
    package var seenBy: [UserID] = []
}

// With an initializer in its body, the type would have no memberwise one.
extension Invitation {
    /// Takes every field, so that the engine's rules for going back can name them all.
    package static let memberwise = Self.init(id:maker:key:terms:used:seenBy:)

    package init(id: InvitationID, maker: UserID?, key: UInt64, terms: Terms) {
        self.id = id
        self.maker = maker
        self.key = key
        self.terms = terms
    }

    /// The way into its group, if it has one.
    package var admission: Admission? {
        terms.conversation.map { Admission($0, .invitation(by: maker)) }
    }

    package static var blank: Self { Self(id: .zero, maker: nil, key: 0, terms: Terms()) }

    package mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        try coder.field(&id)
        try coder.field("maker", &maker)
        try coder.field("keyNumber", &key)
        try coder.field("conversation", &terms.conversation)
        try coder.field("uses", &terms.uses)
        coder.show(["used": used])
        try coder.field("expiresMs", &terms.expiresMs, shown: \.asTime)
        try coder.field("guestUntilMs", &terms.guestUntilMs, shown: \.?.asTime)
        var kind: UInt8 = terms.account != nil ? 2 : terms.isFirstAccount ? 1 : 0
        try coder.field(&kind)
        coder.show(["isFirstAccount": terms.isFirstAccount])
        try coder.require(kind <= 2, "invitation kind")
        terms.isFirstAccount = kind == 1
        if kind == 2 { try coder.field("account", &terms.account, as: .unflagged()) }
        try coder.field(&used)
        try coder.field("seenBy", &seenBy, as: .rest()) { $0.isEmpty ? nil : $0.asField }
    }
}

extension Identifier where Kind == Invitation {
    /// The code without its second half. It names the invitation to a group's owner, who may
    /// revoke it, but it lets nobody in: the maker may have rights that the owner lacks.
    package var stub: Self { Self(high: high, low: 0) }

    /// What people open, at a server with this URL.
    package func link(at base: String) -> String {
        "\(base.hasSuffix("/") ? String(base.dropLast()) : base)/#invite=\(self)"
    }

    /// No whole code is one, because its second half has the variant's bit.
    package var isStub: Bool { low == 0 }
}
