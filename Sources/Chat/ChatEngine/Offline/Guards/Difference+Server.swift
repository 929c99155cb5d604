import ChatModel
import LSMTree

// What stays of the newer choices of operators, and of invitations and reports.

extension Difference<[UInt8]?> {
    func keepKey() throws {
        let older = try rows.queries.cluster.clusterKey()
        guard var kept = try newer.map({ try ClusterKey(decoding: $0) }),
            kept.number >= older?.number ?? 0
        else { return }
        try keep("the server's new key") {
            if !$0.level.keepsDeviceSecrets { kept.sessions = nil }
            $0.rows.put(.meta, key, kept)
            if kept.generation != older?.generation ?? 0 { enforcement.report.hasNewKey = true }
        }
    }

    func keepNeedForInvitation() throws {
        try keep("the need for an invitation", by: .people(.server(.requireInvitation(true))))
    }

    func keepMembersFromInviting() throws {
        guard newer == nil else { return }
        try keep("members may not invite", by: .people(.server(.letMembersInvite(false))))
    }

    func keepNewcomersOut() throws {
        guard newer == nil else { return }
        let group: ConversationID = KeyPart.last(of: key)
        try about(rows.title(of: group)).keep(
            "groups that new accounts do not join",
            by: .people(.server(.setDefaultGroup(group, false))))
    }

    func followInvitation() throws {
        guard newer == nil else { return try decoded(Invitation.self)?.follow() ?? () }
        try endInvitation()
    }

    func followReport() throws {
        guard newer == nil else { return try decoded(Report.self)?.follow() ?? () }
        try keep(
            "closed reports", .erasure, by: .people(.server(.closeReport(KeyPart.last(of: key)))))
    }

    func keepRetentionDelay() throws {
        guard var delay = try newer.map({ try RetentionDelay(decoding: $0) }) else { return }
        try keep(nil, .protection) {
            delay.meanwhile = delay.meanwhile.keeping(
                whatIsKeptBy: try RetentionRules.policy($0.rows))
            $0.rows.put(.meta, key, delay)
        }
    }
}

extension Difference {
    fileprivate func endInvitation() throws {
        let id: InvitationID = KeyPart.last(of: key)
        try keep("invitations that have ended", by: .people(.server(.revokeInvitation(id))))
    }
}

extension Difference<Invitation> {
    fileprivate func follow() throws {
        try follow(
            Invitation.memberwise, .older(\.id), .older(\.maker), .older(\.key), .older(\.terms),
            .guarded(\.used, by: keepUses), .guarded(\.seenBy, by: keepSeen))
    }

    /// So that the invitation still ends when one of these operators is dismissed.
    private func keepSeen() throws {
        for user in newer.seenBy {
            try rows.apply(.people(.server(.showInvitations([older.id], to: user))))
        }
    }

    private func keepUses() throws {
        guard newer.terms.uses > 0, newer.used > older.used else { return }
        guard newer.used < newer.terms.uses else { return try endInvitation() }
        var invitation = older
        invitation.used = newer.used
        try keep("uses of invitations") { $0.rows.put(.meta, key, invitation) }
    }
}

extension Difference<Report> {
    fileprivate func follow() throws {
        try follow(
            Report.memberwise, .older(\.reporter), .older(\.user), .older(\.reason),
            .older(\.conversation), .older(\.seq), .guarded(\.copy, by: keepCopyErased))
    }

    private func keepCopyErased() throws {
        guard newer.copy == nil else { return }
        try keep("expired copies of reported messages", .erasure) {
            try ReportRules($0).expireCopy(of: KeyPart.last(of: key))
        }
    }
}

extension Difference<RetentionPolicy> {
    /// The newer policy holds as a whole, so that it neither erases less nor more than it did.
    func follow() throws {
        let policy = enforcement.distrustsNewer ? older.keeping(whatIsKeptBy: newer) : newer
        guard policy != older else { return }
        try keep("the server's retention", .protection, by: .people(.server(.setRetention(policy))))
    }
}
