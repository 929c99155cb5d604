import ChatModel
import LSMTree

extension Closures {
    /// What the operator wants back on purpose.
    package struct Wishes: Sendable {
        /// What was erased stays so.
        package var isErasing = true
        /// Access that was withdrawn comes back.
        package var isReopening = false
        /// No later line of history is known that might have changed its mind.
        package var isNewest = true

        package init() {}
    }

    /// What became of the closures, as one line for each kind. The lines hold users' text.
    package struct Report: Sendable {
        /// What holds in the older rows too.
        package var kept: [String] = []
        /// What is open again.
        package var reopened: [String] = []
        /// The groups that are left without an owner.
        package var ownerless: [String] = []
        /// Whether the older rows have got a newer key, which no older token fits.
        package var hasNewKey = false
        /// Whether text has left the rows, and must leave their tables too.
        package var hasErased = false

        package init() {}
    }

    /// Carries into `rows` what the newer rows have withdrawn or protected, and adds to `report`.
    /// The ``Erasures`` come first.
    package func enforce(in rows: OfflineRows, _ wishes: Wishes, _ report: inout Report) throws {
        report = try Enforcement(self, in: rows, wishes, report).run()
    }
}

/// Hands each row that differs to its ``Guard``, and carries out what the guards want kept.
final class Enforcement {
    /// Why something is kept, which decides the option that undoes it.
    enum Reason {
        case access, erasure
        /// No option undoes it.
        case protection
    }

    private struct Line {
        let kind: String
        let isKept: Bool
        var count = 0
        var subjects: Set<String> = []
    }

    let rows: OfflineRows
    let wishes: Closures.Wishes
    var report: Closures.Report
    var ownerless: Set<ConversationID> = []
    /// The last entry with which a member went, unless they have returned; by the key of their row.
    private(set) var departures: [[UInt8]: Entry] = [:]
    /// Those owners of the newer rows whose rows have changed.
    private(set) var owners: [ConversationID: [UserID]] = [:]
    /// The newer records of key epochs and the wrapped keys, in the order of their keys.
    private(set) var keys: [ConversationID: [(key: [UInt8], value: [UInt8])]] = [:]
    private let closures: Closures
    private var lines: [Line] = []

    fileprivate init(
        _ closures: Closures, in rows: OfflineRows, _ wishes: Closures.Wishes,
        _ report: Closures.Report
    ) throws {
        (self.closures, self.rows, self.wishes, self.report) = (closures, rows, wishes, report)
        for case (let key, let value?) in closures.differences(.entry) {
            let entry = try StoredEntry(key: key, value: value).entry
            guard case .membership(let user, let change, _) = entry.body, change != .role else {
                continue
            }
            departures[KeySchema.member(entry.conversation, user)] = change == .joined ? nil : entry
        }
        for closure in [RestoreRule.Closure.keyEpoch, .wrappedKeys] {
            for case (let key, let value?) in closures.differences(closure) {
                keys[KeyPart.owner(of: key), default: []].append((key, value))
            }
        }
        for case (let key, let value?) in closures.differences(.membership) {
            let row = try MemberRow(decoding: value)
            guard row.role == .owner, row.left == nil else { continue }
            owners[KeyPart.owner(of: key), default: []].append(KeyPart.last(of: key))
        }
    }

    /// An operator who undoes erasures or an intruder's changes wants no stricter retention either.
    var distrustsNewer: Bool { !wishes.isErasing || wishes.isReopening || !wishes.isNewest }

    fileprivate func run() throws -> Closures.Report {
        for closure in RestoreRule.Closure.allCases {
            let (definition, follow) = (RowDefinition.of(closure), closure.guard.follow)
            for (key, newer) in closures.differences(closure) {
                let older = try rows.queries.view.get(definition.keyspace, key)
                guard older != newer else { continue }
                try follow(
                    Difference(
                        key: key, older: older, newer: newer,
                        shard: rows.shards.shard(of: key, definition),
                        subject: subject(of: key, definition), enforcement: self))
            }
        }
        for line in lines {
            let names = line.subjects.sorted().joined(separator: ", ")
            let detail = names.isEmpty && line.count > 1 ? "\(line.count)" : names
            let text = detail.isEmpty ? line.kind : "\(line.kind): \(detail)"
            if line.isKept { report.kept.append(text) } else { report.reopened.append(text) }
        }
        for id in ownerless.sorted() where try rows.queries.view.head(id)?.memberCount != 0 {
            report.ownerless.append("\(try rows.title(of: id)) (\(id))")
        }
        return report
    }

    func keep(
        _ kind: String?, about subject: String, _ reason: Reason, in shard: UInt32,
        _ change: (Applier) throws -> Void
    ) throws {
        if reason == .erasure, !wishes.isErasing { return }
        var isKept = reason != .access || !wishes.isReopening
        do {
            if isKept { try rows.change(shard, change) }
        } catch is ServiceError {
            isKept = false
        }
        if isKept, reason == .erasure { report.hasErased = true }
        guard let kind else { return }
        let place = lines.firstIndex { ($0.kind, $0.isKept) == (kind, isKept) } ?? lines.count
        if place == lines.count { lines.append(Line(kind: kind, isKept: isKept)) }
        lines[place].count += 1
        lines[place].subjects.insert(subject)
    }

    /// The newer row, if it differs from the older one.
    func newerRow<Row: StoredRow>(_ closure: RestoreRule.Closure, _ key: [UInt8]) throws -> Row? {
        try closures.newer(closure, key).map { try Row(decoding: $0) }
    }

    /// Whether the newer rows have deleted a conversation.
    func isDeleted(_ conversation: ConversationID) -> Bool {
        closures.newer(.deletion, KeySchema.deletion(conversation)) != nil
    }

    /// Nil for an account that the older rows lack. One that was deleted later is gone by now, or
    /// comes back as it was.
    func name(of user: UserID, orDeleted: Bool = false) throws -> String? {
        guard let shown = try rows.queries.user(user) else { return nil }
        let later: Account? = try newerRow(.account, KeySchema.account(user))
        guard orDeleted || !shown.isDeleted && later?.isDeleted != true else { return nil }
        return shown.isGuest || shown.username.isEmpty ? shown.displayName : shown.username
    }

    private func subject(of key: [UInt8], _ definition: RowDefinition) throws -> String? {
        switch definition.owner {
        case .user: return try name(of: KeyPart.owner(of: key))
        case .conversation:
            let (id, view): (ConversationID, _) = (KeyPart.owner(of: key), rows.queries.view)
            guard let head = try view.head(id), try view.deletion(id, head) == nil else {
                return nil
            }
            return try rows.title(of: id)
        case .blob, .shard, .cluster: return ""
        }
    }
}
