import ChatModel
import LSMTree

/// Closing in the older rows what the newer ones have closed.
extension Closures {
    /// What became of the closures, as one line for each kind. The lines hold users' text.
    package struct Report: Sendable {
        /// What is closed in the older rows too.
        package var kept: [String] = []
        /// What is open again.
        package var reopened: [String] = []
        /// Whether the older rows have got a newer key, which no older token fits.
        package var hasNewKey = false

        package init() {}
    }

    /// One closure: its kind and whom it concerns, for people, and how it is carried out.
    private struct Step {
        let kind: String
        let subject: String
        let shard: UInt32
        /// Reopening does not undo a deletion.
        var isOfDeletion = false
        /// Throws ``ServiceError`` if the rules of the older rows do not allow it.
        let perform: (inout Applier) throws -> Void
    }

    private static var keyKind: String { "the new key of 'magpie admin new-key'" }

    /// Closes all that can be closed, after the erasures; with `isReopening` it only reports.
    /// Deleted conversations come back only without `isErasing`, as erased messages do.
    package func enforce(in rows: OfflineRows, isErasing: Bool = true, isReopening: Bool = false)
        throws -> Report
    {
        try keepGuestNames(in: rows)
        var lines: [(kind: String, isKept: Bool, subjects: [String])] = []
        let others = try serverSteps(rows) + accountSteps(rows)
        for step in try others + conversationSteps(rows, isErasing: isErasing) {
            var isKept = step.isOfDeletion || !isReopening
            do {
                if isKept { try rows.change(step.shard, step.perform) }
            } catch is ServiceError {
                isKept = false
            }
            if let place = lines.firstIndex(where: { ($0.kind, $0.isKept) == (step.kind, isKept) })
            {
                lines[place].subjects.append(step.subject)
            } else {
                lines.append((step.kind, isKept, [step.subject]))
            }
        }
        var report = Report()
        for (kind, isKept, subjects) in lines {
            let line = subjects == [""] ? kind : "\(kind): \(subjects.joined(separator: ", "))"
            if isKept { report.kept.append(line) } else { report.reopened.append(line) }
            if isKept, kind == Self.keyKind { report.hasNewKey = true }
        }
        return report
    }

    /// A list of erasures does not say whether a guest was deleted or their time ran out. In the
    /// second case their messages keep their name.
    private func keepGuestNames(in rows: OfflineRows) throws {
        for (user, name) in lastNames {
            let account = try rows.queries.account(user)
            guard account.isGuest, account.isDeleted else { continue }
            try rows.change(rows.shard(of: user)) {
                var profile = try $0.profile(user)
                profile.displayName = name
                $0.rows.put(.accounts, KeySchema.profile(user), profile)
            }
        }
    }

    private func serverSteps(_ rows: OfflineRows) throws -> [Step] {
        var steps: [Step] = []
        if let key {
            steps.append(
                Step(kind: Self.keyKind, subject: "", shard: ShardMap.meta) {
                    guard $0.level >= .discreet else { throw ServiceError.olderNodes }
                    $0.rows.put(.meta, KeySchema.clusterKey, key)
                })
        }
        if needsInvitation {
            steps.append(
                Step(kind: "the need for an invitation", subject: "", shard: ShardMap.meta) {
                    try $0.require(.people(.server(.requireInvitation(true))))
                })
        }
        if let requirement {
            let kind = "the need for a second factor" + (try Self.olderReleases(rows))
            steps.append(
                Step(kind: kind, subject: "", shard: ShardMap.meta) { $0.require(requirement) })
        }
        if !invitations.isEmpty {
            let subject = "\(invitations.count)"
            steps.append(
                Step(kind: "invitations that have ended", subject: subject, shard: ShardMap.meta) {
                    for id in invitations {
                        try $0.require(.people(.server(.revokeInvitation(id))))
                    }
                })
        }
        return steps
    }

    /// Rows of an earlier level keep a second factor too, but their own release never looks at it.
    private static func olderReleases(_ rows: OfflineRows) throws -> String {
        try rows.level() < .sturdy ? " (releases before 0.5.0 ask only for the password)" : ""
    }

    /// An account that was deleted later is gone by now, or comes back as it was.
    private func name(of user: UserID, _ rows: OfflineRows) throws -> String? {
        guard accounts[user]?.isDeleted != true, let shown = try rows.queries.user(user),
            !shown.isDeleted
        else { return nil }
        return shown.isGuest || shown.username.isEmpty ? shown.displayName : shown.username
    }

    private func accountSteps(_ rows: OfflineRows) throws -> [Step] {
        var steps: [Step] = []
        let users = Set(accounts.keys).union(credentials.keys).union(devices.keys).union(
            secondFactors.keys)
        for user in users.union(eventsURLs.keys).union(identities.keys).sorted() {
            guard let name = try name(of: user, rows) else { continue }
            func add(_ kind: String, _ perform: @escaping (inout Applier) throws -> Void) {
                steps.append(
                    Step(kind: kind, subject: name, shard: rows.shard(of: user), perform: perform))
            }
            if let gone = devices[user], !gone.isEmpty {
                add("devices signed out") { for device in gone { try $0.revoke(user, device) } }
            }
            if let credential = credentials[user] {
                add("new passwords") {
                    $0.rows.put(.accounts, KeySchema.credential(user), credential)
                }
            }
            // Rows of earlier levels have no encrypted conversation, and no place for keys.
            if let row = identities[user], try rows.level() >= .careful {
                add("new encryption keys") {
                    $0.rows.put(.accounts, KeySchema.identities(user), row)
                }
            }
            if let row = secondFactors[user] {
                add("second factors" + (try Self.olderReleases(rows))) {
                    $0.rows.put(.accounts, KeySchema.secondFactor(user), row)
                }
            }
            if let url = eventsURLs[user] {
                let change = ProgramCommand.changeBot(user, BotChange(eventsURL: url))
                add("bots with another events URL") { try $0.require(.program(change)) }
            }
            guard let after = accounts[user] else { continue }
            let before = try rows.queries.account(user)
            let changes: [(isDue: Bool, kind: String, change: AccountChange)] = [
                (
                    after.status == .disabled && before.status == .active, "disabled accounts",
                    .setDisabled(true)
                ),
                (before.isOperator && !after.isOperator, "former operators", .setOperator(false)),
                (
                    after.writers.rawValue > before.writers.rawValue, "limits on who may write",
                    .setWriters(after.writers)
                ),
                (
                    after.adders.rawValue > before.adders.rawValue,
                    "limits on who may add to groups", .setAdders(after.adders)
                ),
            ]
            for (isDue, kind, change) in changes where isDue {
                add(kind) { try $0.require(.people(.account(user, change))) }
            }
        }
        return steps
    }

    private func conversationSteps(_ rows: OfflineRows, isErasing: Bool) throws -> [Step] {
        // Rows of earlier levels know no deletion. There, a group loses its members instead.
        let doomed = isErasing ? deletions : []
        let deleted = try rows.level() >= .careful ? doomed : []
        var steps = try doomed.sorted().map { id in
            Step(
                kind: "deleted conversations", subject: try rows.title(of: id),
                shard: rows.shard(of: id), isOfDeletion: true
            ) { try $0.followDeletion(of: id) }
        }
        for (group, rules) in rules.sorted(by: { $0.key < $1.key }) where !deleted.contains(group) {
            let title = try rows.title(of: group)
            steps.append(
                Step(
                    kind: "groups with stricter rules", subject: title,
                    shard: rows.shard(of: group), isOfDeletion: doomed.contains(group)
                ) {
                    let owner = try $0.anyOwner(of: group)
                    for rule in rules { _ = try $0.setRule(group, by: owner, rule) }
                })
        }
        for seat in members.keys.sorted() where !deleted.contains(seat.conversation) {
            guard let after = try newerRow(at: seat, rows, isErasing: isErasing),
                let name = try name(of: seat.user, rows)
            else { continue }
            let departure = departures[seat].flatMap { $0.seq == after.left?.seq ? $0 : nil }
            let actor = try departure.flatMap { try rows.queries.user($0.from)?.id } ?? .server
            steps.append(
                Step(
                    kind: after.left == nil ? "lowered roles" : "members who left or were removed",
                    subject: "\(name) in \(try rows.title(of: seat.conversation))",
                    shard: rows.shard(of: seat.conversation),
                    isOfDeletion: doomed.contains(seat.conversation)
                ) { try $0.follow(after, at: seat, by: actor) })
        }
        for (seat, peer) in blocks.sorted(by: { $0.key < $1.key }) {
            guard let name = try name(of: seat.user, rows), try self.name(of: peer, rows) != nil
            else { continue }
            let block = PeopleCommand.relate(
                pair: seat.conversation, by: seat.user, peer: peer, .block(true))
            steps.append(
                Step(kind: "blocks by", subject: name, shard: rows.shard(of: seat.conversation)) {
                    try $0.require(.people(block))
                })
        }
        return steps
    }

    /// A deletion has dismissed everybody. If the group comes back, the entries tell who had gone.
    private func newerRow(at seat: Seat, _ rows: OfflineRows, isErasing: Bool) throws -> MemberRow?
    {
        guard deletions.contains(seat.conversation), var row = members[seat] else {
            return members[seat]
        }
        let view = rows.queries.view
        guard try view.head(seat.conversation)?.kind == .group else { return nil }
        if isErasing { return row }
        row.left = departures[seat].map { MemberRow.LeftMark(seq: $0.seq, m: $0.m) }
        guard let before = try view.member(seat.conversation, seat.user) else { return nil }
        return row.left != nil || row.role < before.role ? row : nil
    }
}

extension Applier {
    /// Carries a command out, and throws its refusal.
    fileprivate mutating func require(_ command: Command) throws {
        if case .refused(let refusal) = try apply(command) { throw refusal }
    }

    fileprivate func anyOwner(of group: ConversationID) throws -> UserID {
        var owner = UserID.server
        try rows.scanMembers(group) { user, row in
            if row.left == nil, row.role == .owner { owner = user }
            return owner == .server
        }
        return owner
    }

    /// The entry of a deletion comes from a user, so the one who began the conversation stands in.
    fileprivate mutating func followDeletion(of conversation: ConversationID) throws {
        guard level >= .careful, let head = try rows.head(conversation) else {
            throw ServiceError.olderNodes
        }
        try delete(conversation, head, by: head.createdBy)
    }

    /// Takes a member out, or lowers their role, as their newer row says.
    fileprivate mutating func follow(_ newer: MemberRow, at seat: Closures.Seat, by actor: UserID)
        throws
    {
        let (group, user) = (seat.conversation, seat.user)
        let (head, _) = try access(group, user)
        guard newer.left != nil else {
            _ = try add([user], newer.role, to: group, by: .server, .owner, head)
            return
        }
        _ = try remove(user, from: group, by: actor, .owner, head)
        if newer.isBarred, var row = try rows.anyMember(group, user) {
            row.isBarred = true
            rows.put(row, of: user, in: group)
        }
    }
}
