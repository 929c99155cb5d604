package import ChatModel

/// The operators' choices that are kept with the data.
package enum SettingsCalls {
    /// The choices as they are now.
    package struct Choices: Equatable, Sendable {
        /// Operators always may.
        package var membersMayInvite = false
        /// Newcomers need an invitation, also where the settings file says `open`.
        package var needsInvitation = false
        package var secondFactor = SecondFactorRequirement.nobody
        /// The groups that new accounts join.
        package var defaultGroups: [GroupView] = []
        /// Groups may be missing, because a shard is down.
        package var isPartial = false

        package init() {}
    }

    package static let getSettings = Endpoint<Void, Choices>(
        .get, "/admin/settings", .operators, id: "getSettings", takes: .nothing, gives: choices)

    /// It adds at most one default group, and removes at most one.
    package static let updateSettings = Endpoint<[ServerChange], Choices>(
        .patch, "/admin/settings", .operators, id: "updateSettings", takes: patch, gives: choices
    ).audited { $0.isEmpty ? nil : $0.map(auditText).joined(separator: ", ") }

    private static let choices = ResponseCodec<Choices>.ok(WireServerSettings.self) {
        choices, wire, request in
        wire.membersMayInvite = choices.membersMayInvite
        (wire.invitationRequired, wire.partial) = (choices.needsInvitation, choices.isPartial)
        wire.defaultGroups = choices.defaultGroups.map { PeopleCalls.group.wire($0, request) }
        if choices.secondFactor != .nobody { wire.secondFactorRequired = choices.secondFactor.name }
    } read: { wire in
        guard wire.hasMembersMayInvite else {
            throw ServiceError.invalid("answer", "lacks a field")
        }
        var choices = Choices()
        choices.membersMayInvite = wire.membersMayInvite
        (choices.needsInvitation, choices.isPartial) = (wire.invitationRequired, wire.partial)
        choices.defaultGroups = try wire.defaultGroups.map(PeopleCalls.group.read)
        choices.secondFactor = SecondFactorRequirement(name: wire.secondFactorRequired) ?? .nobody
        return choices
    }

    private static let patch = InBody.message(WireServerSettingsPatch.self, ifEmpty: .blank) {
        wire, _ in
        var changes: [ServerChange] = []
        if wire.hasRemoveGroup {
            let group: ConversationID = try FieldReader.identifier(wire.removeGroup, "removeGroup")
            changes.append(.setDefaultGroup(group, false))
        }
        if wire.hasAddGroup {
            let group: ConversationID = try FieldReader.identifier(wire.addGroup, "addGroup")
            changes.append(.setDefaultGroup(group, true))
        }
        if wire.hasMembersMayInvite { changes.append(.letMembersInvite(wire.membersMayInvite)) }
        if wire.hasInvitationRequired {
            changes.append(.requireInvitation(wire.invitationRequired))
        }
        if wire.hasSecondFactorRequired {
            guard let requirement = SecondFactorRequirement(name: wire.secondFactorRequired) else {
                throw ServiceError.invalid("secondFactorRequired", "is nobody, operators or all")
            }
            changes.append(.requireSecondFactor(requirement))
        }
        return changes
    } write: { (changes: [ServerChange], wire) in
        for change in changes {
            switch change {
            case .letMembersInvite(let isOn): wire.membersMayInvite = isOn
            case .requireInvitation(let isOn): wire.invitationRequired = isOn
            case .requireSecondFactor(let whom): wire.secondFactorRequired = whom.name
            case .setDefaultGroup(let group, true): wire.addGroup = group.description
            case .setDefaultGroup(let group, false): wire.removeGroup = group.description
            default: preconditionFailure("this change is not one of the server's settings")
            }
        }
    }

    private static func auditText(_ change: ServerChange) -> String {
        switch change {
        case .letMembersInvite(let isOn): isOn ? "let members invite" : "let only operators invite"
        case .requireInvitation(let isOn):
            isOn ? "require an invitation" : "no longer require an invitation"
        case .requireSecondFactor(let whom): "require a second factor of \(whom.name)"
        case .setDefaultGroup(let group, let isOn):
            "\(isOn ? "add" : "remove") default group \(group)"
        default: "change a setting"
        }
    }
}
