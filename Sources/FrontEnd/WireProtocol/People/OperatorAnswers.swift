package import ChatModel
internal import SwiftProtobuf

// The answers to an `OperatorRequest`, as the `magpie` command reads them from JSON. The schema
// declares their shapes for both sides. Wrong shapes throw `invalid_argument`.

/// An account.
package struct AccountAnswer: Sendable {
    /// What everybody sees of the account.
    package let user: UserView
    /// Whether an operator keeps it from signing in.
    package let isDisabled: Bool
    /// Whether it has an operator's rights.
    package let isOperator: Bool
    /// Whether it signs in with OpenID Connect.
    package let usesProvider: Bool
    package let hasSecondFactor: Bool
    /// When a guest's stay ends; nil for members.
    package let guestUntilMs: Milliseconds?
    /// How many devices are signed in.
    package let devices: UInt32
    /// Nil in lists.
    package let usage: Usage?

    package init(json: [UInt8]) throws(ServiceError) {
        let wire = try parse(WireAccount.self, json) { $0.hasUser }
        user = try WireViews.user(wire.user)
        (isDisabled, isOperator, usesProvider) = (wire.disabled, wire.operator, wire.provider)
        guestUntilMs = wire.hasGuestUntilMs ? wire.guestUntilMs : nil
        (devices, hasSecondFactor) = (wire.devices, wire.secondFactor)
        usage = wire.hasUsage ? wire.usage.usage : nil
    }
}

/// An account's new password.
package struct PasswordAnswer: Sendable {
    /// The account's user name.
    package let username: String
    /// The password, which the server shows only this once.
    package let password: String

    package init(json: [UInt8]) throws(ServiceError) {
        let wire = try parse(WireNewSession.self, json) { !$0.password.isEmpty }
        (username, password) = (wire.username, wire.password)
    }
}

/// An invitation.
package struct InvitationAnswer: Sendable {
    /// The link to hand out.
    package let url: String
    /// Where the link leads, how often it works and for how long.
    package private(set) var terms = Invitation.Terms()
    /// How many people have used the link.
    package let used: UInt32
    /// Who made the invitation, if an account did.
    package let maker: UserView?
    /// The title of its group, or empty.
    package let title: String
    /// The imported account that it gives away.
    package let account: UserView?

    package init(json: [UInt8]) throws(ServiceError) {
        let wire = try parse(WireInvite.self, json) { !$0.url.isEmpty }
        (url, used, title) = (wire.url, wire.used, wire.title)
        maker = wire.hasBy ? try WireViews.user(wire.by) : nil
        account = wire.hasAccount ? try WireViews.user(wire.account) : nil
        terms.conversation = ConversationID(wire.conversation)
        (terms.uses, terms.expiresMs) = (UInt64(wire.uses), wire.expiresMs)
        terms.guestUntilMs = wire.hasGuestUntilMs ? wire.guestUntilMs : nil
    }
}

/// The settings that are kept with the data.
package struct SettingsAnswer: Sendable {
    /// Whether members may invite, as operators always may.
    package let membersMayInvite: Bool
    /// Whether newcomers need an invitation, also where the settings say `open`.
    package let needsInvitation: Bool
    package let secondFactor: SecondFactorRequirement
    /// The groups that new accounts join.
    package let defaultGroups: [GroupView]
    /// Whether groups may be missing, because a shard is down.
    package let isPartial: Bool

    package init(json: [UInt8]) throws(ServiceError) {
        let wire = try parse(WireServerSettings.self, json) { $0.hasMembersMayInvite }
        membersMayInvite = wire.membersMayInvite
        needsInvitation = wire.invitationRequired
        secondFactor = SecondFactorRequirement(name: wire.secondFactorRequired) ?? .nobody
        isPartial = wire.partial
        defaultGroups = try wire.defaultGroups.map { group throws(ServiceError) in
            GroupView(
                id: try FieldReader.identifier(group.id, "id"), title: group.title,
                memberCount: group.memberCount, hasJoined: group.joined)
        }
    }
}

extension ServerRetention {
    package init(json: [UInt8]) throws(ServiceError) {
        let wire = try parse(WireRetentionPolicy.self, json) { $0.hasStandard && $0.hasMaximum }
        let meanwhile = RetentionPolicy(
            standard: wire.delay.standard.retention, maximum: wire.delay.maximum.retention)
        self.init(
            policy: RetentionPolicy(
                standard: wire.standard.retention, maximum: wire.maximum.retention),
            exempt: try FieldReader.identifiers(wire.exempt, "exempt", max: .max),
            delay: wire.hasDelay
                ? Delay(meanwhile: meanwhile, remainingMs: wire.delay.remainingMs) : nil,
            isPartial: wire.partial)
    }
}

extension ReportView {
    package init(json: [UInt8]) throws(ServiceError) {
        let wire = try parse(WireReport.self, json) { $0.hasBy && $0.hasUser }
        self.init(
            id: try FieldReader.identifier(wire.id, "id"), reporter: try WireViews.user(wire.by),
            user: try WireViews.user(wire.user), reason: wire.reason,
            entry: wire.hasEntry ? try WireViews.entry(wire.entry) : nil,
            copy: wire.text.isEmpty ? nil : Report.Copy(text: wire.text, isQuoted: wire.quoted))
    }
}

extension HTTPAnswerDecoder {
    /// The blob that an upload has made.
    package static func uploadedBlob(json: [UInt8]) -> BlobID? {
        (try? WireCodec.parse(WireUpload.self, json, .json)).flatMap { BlobID($0.blob) }
    }

    /// The server's own words for a refusal; nil for other bodies, such as a proxy's. The code is
    /// nil if only a later version knows it.
    package static func refusal(json: [UInt8]) -> (code: ErrorCode?, detail: String)? {
        guard let wire = try? WireCodec.parse(WireProblem.self, json, .json), !wire.detail.isEmpty
        else { return nil }
        return (ErrorCode(rawValue: wire.code), wire.detail)
    }
}

/// The schema lets every field be absent, so `isComplete` tells an answer from any other object.
private func parse<Wire: SwiftProtobuf.Message>(
    _ type: Wire.Type, _ json: [UInt8], isComplete: (Wire) -> Bool
) throws(ServiceError) -> Wire {
    let wire = try FieldReader.parse(type, json, .json, what: "answer")
    guard isComplete(wire) else { throw FieldReader.refusal("answer", "lacks a field") }
    return wire
}
