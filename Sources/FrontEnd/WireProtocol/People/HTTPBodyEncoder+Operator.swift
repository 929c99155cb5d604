package import ChatModel

/// Bodies of operators' requests in JSON: the reverse of ``PeopleBody``.
extension HTTPBodyEncoder {
    /// `POST /admin/invites`.
    package static func terms(_ terms: Invitation.Terms) -> [UInt8] {
        var wire = WireInvite()
        wire.conversation = terms.conversation?.description ?? ""
        wire.uses = UInt32(clamping: terms.uses)
        wire.expiresMs = terms.expiresMs
        if let untilMs = terms.guestUntilMs { wire.guestUntilMs = untilMs }
        return WireCodec.encode(wire, .json)
    }

    /// `PUT /admin/retention`.
    package static func retentionPolicy(_ policy: RetentionPolicy) -> [UInt8] {
        var wire = WireRetentionPolicy()
        wire.standard = WireRetention(policy.standard)
        wire.maximum = WireRetention(policy.maximum)
        return WireCodec.encode(wire, .json)
    }

    /// `PATCH /admin/settings`, which adds at most one default group and removes at most one.
    package static func serverChanges(_ changes: [ServerChange]) -> [UInt8] {
        var wire = WireServerSettingsPatch()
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
        return WireCodec.encode(wire, .json)
    }
}
