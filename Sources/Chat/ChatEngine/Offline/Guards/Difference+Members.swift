import ChatModel
import LSMTree

// What stays of the newer rows of a group's members.

extension Difference<[UInt8]?> {
    func followMember() throws {
        let user: UserID = KeyPart.last(of: key)
        guard var after = try newer.map({ try MemberRow(decoding: $0) }), let title = subject,
            try rows.queries.view.head(conversation)?.kind == .group,
            let name = try enforcement.name(of: user, orDeleted: enforcement.wishes.isErasing)
        else { return }
        // A deletion has dismissed everybody. If the group comes back, the entries tell who had
        // gone.
        if enforcement.isDeleted(conversation), !enforcement.wishes.isErasing {
            after.left = enforcement.departures[key].map { .init(seq: $0.seq, m: $0.m) }
        }
        // Whoever came later counts as one who had left of their own accord.
        var stranger = after
        (stranger.left, stranger.isBarred) = (.init(seq: 0, m: 0), false)
        let before = try older.map { try MemberRow(decoding: $0) } ?? stranger
        try between(before, after).about("\(name) in \(title)").follow()
    }
}

extension Difference<MemberRow> {
    fileprivate func follow() throws {
        try follow(
            MemberRow.init, .guarded(\.role, by: keepLowerRole), .older(\.joinedSeq),
            .older(\.floor), .older(\.joinedM), .guarded(\.left, by: keepOut),
            .older(\.hasTakenPart), .older(\.earlier), .older(\.isGuest),
            .guarded(\.isBarred, by: keepBarred), .older(\.program))
    }

    private var member: UserID { KeyPart.last(of: key) }

    private var departure: Entry? {
        enforcement.departures[key].flatMap { $0.seq == newer.left?.seq ? $0 : nil }
    }

    private func keepLowerRole() throws {
        guard older.left == nil, newer.left == nil, newer.role < older.role else { return }
        try keep("lowered roles") {
            try handOver($0)
            try $0.force(newer.role, on: member, in: conversation)
        }
    }

    private func keepOut() throws {
        if older.left == nil, newer.left != nil {
            let actor = try departure.flatMap { try rows.queries.user($0.from)?.id } ?? .server
            try keep("members who left or were removed") {
                try handOver($0)
                let (head, _) = try $0.access(conversation, member)
                try MemberRules($0).remove(member, from: conversation, by: actor, .owner, head)
            }
        }
        try keepBarred()
    }

    /// Those who were removed cannot come back by an invitation, or because the group is open.
    private func keepBarred() throws {
        var wasRemoved = newer.isBarred
        if case .membership(_, .removed, _)? = departure?.body { wasRemoved = true }
        guard wasRemoved, newer.left != nil, newer.program == nil,
            try !MemberRules.wasRemoved(rows.queries.view, member, from: conversation)
        else { return }
        try keep("members who left or were removed") { try $0.bar(member, from: conversation) }
    }

    /// The last owner gives way to one whom the newer rows have made an owner. Without such a
    /// member the group has no owner, since the next in line may have no right to it.
    private func handOver(_ applier: Applier) throws {
        guard older.role == .owner, let head = try applier.rows.head(conversation),
            head.ownerCount == 1, head.memberCount > 1 || newer.left == nil
        else { return }
        let heir = try enforcement.owners[conversation]?.first {
            try $0 != member && applier.rows.member(conversation, $0) != nil
        }
        if let heir { return try applier.force(.owner, on: heir, in: conversation) }
        try applier.force(.member, on: member, in: conversation)
        enforcement.ownerless.insert(conversation)
    }
}

extension Applier {
    /// Gives a member a role, whatever that leaves of the group's owners.
    fileprivate func force(_ role: Role, on user: UserID, in group: ConversationID) throws {
        var (head, row) = try access(group, user)
        guard row.role != role else { return }
        if row.role == .owner { head.ownerCount &-= 1 }
        if role == .owner { head.ownerCount += 1 }
        MemberRules(self).setRole(
            user, row, role, in: group, by: .server, &head, hears: try audience(group))
        noteChange(group, &head)
    }

    /// One who has never been a member gets a row by which they can read only their removal.
    fileprivate func bar(_ user: UserID, from group: ConversationID) throws {
        if var row = try rows.anyMember(group, user) {
            row.isBarred = true
            return rows.put(row, of: user, in: group)
        }
        guard var head = try rows.head(group) else { return }
        let entry = append(
            .membership(user: user, change: .removed, role: .member), from: .server, to: group,
            &head, hears: try audience(group))
        var row = MemberRow(role: .member, joinedSeq: entry.seq, floor: entry.seq, joinedM: entry.m)
        row.left = MemberRow.LeftMark(seq: entry.seq, m: entry.m, memberCount: head.memberCount)
        rows.put(row, of: user, in: group)
        noteChange(group, &head)
    }
}
