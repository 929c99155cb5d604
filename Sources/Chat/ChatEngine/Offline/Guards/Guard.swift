import ChatModel

/// How a kind of row is kept from reopening anything, both when newer rows are known and when the
/// row may be lost.
struct Guard {
    /// What it means that the newer rows lack a row which the older ones have.
    enum Absence {
        case nothing
        /// It was deleted to withdraw something.
        case closes
        /// The same, and it is also taken for deleted if the newer rows cannot be read there.
        case closesInDoubt
    }

    /// What a repair does if the row's newest version may be lost.
    enum IfLost {
        /// Without the row, nobody may do more and nothing is erased.
        case opensNothing
        /// ``RowMending`` makes it anew from what other rows prove.
        case rebuilt
        /// The function assumes the worst, and says what that costs; nil if it has changed nothing.
        case denied((Loss) throws -> String?)
    }

    var absence: Absence = .nothing
    let ifLost: IfLost
    /// Gets each row that differs, as its bytes; nil stands for a row that is absent.
    let follow: (Difference<[UInt8]?>) throws -> Void
}

extension RestoreRule {
    /// The kinds of rows that decide who may do or read something, or what is erased. Each has a
    /// ``Guard``. They are followed in this order, so that each finds what it builds on.
    enum Closure: CaseIterable {
        case clusterKey, needForInvitation, needForSecondFactor, membersMayInvite, defaultGroup
        case invitation, report, retentionPolicy, retentionDelay
        case profile, device, subscriptions, password, identities, secondFactor, botSettings
        case availability, account
        case deletion, head, groupProfile, retention, membership, relation
        case keyEpoch, wrappedKeys, entry, droppedEntries, retiredBlob

        var `guard`: Guard {
            switch self {
            case .clusterKey:
                // ``RowMending/isKeyInDoubt`` has the caller replace it.
                Guard(ifLost: .rebuilt) { try $0.keepKey() }
            case .needForInvitation:
                Guard(ifLost: .denied { try $0.requireInvitation() }) {
                    try $0.keepNeedForInvitation()
                }
            case .needForSecondFactor: .needForSecondFactor
            case .membersMayInvite:
                Guard(absence: .closes, ifLost: .opensNothing) { try $0.keepMembersFromInviting() }
            case .defaultGroup:
                Guard(absence: .closes, ifLost: .opensNothing) { try $0.keepNewcomersOut() }
            case .invitation:
                Guard(absence: .closesInDoubt, ifLost: .opensNothing) { try $0.followInvitation() }
            case .report: Guard(absence: .closes, ifLost: .opensNothing) { try $0.followReport() }
            case .retentionPolicy:
                Guard(ifLost: .opensNothing) { try $0.decoded(absent: RetentionPolicy())?.follow() }
            case .retentionDelay:
                Guard(ifLost: .denied { try $0.delayRetention() }) { try $0.keepRetentionDelay() }
            case .profile: Guard(ifLost: .rebuilt) { try $0.decoded(ProfileRow.self)?.follow() }
            case .device:
                Guard(absence: .closesInDoubt, ifLost: .opensNothing) { try $0.keepSignedOut() }
            case .subscriptions:
                Guard(absence: .closes, ifLost: .opensNothing) {
                    try $0.decoded(absent: SubscriptionsRow())?.follow()
                }
            case .password: Guard(ifLost: .opensNothing) { try $0.keepPassword() }
            case .identities:
                Guard(ifLost: .opensNothing) { try $0.decoded(absent: IdentitiesRow())?.follow() }
            case .secondFactor: .secondFactor
            case .botSettings:
                Guard(ifLost: .opensNothing) { try $0.decoded(BotSettings.self)?.follow() }
            case .availability:
                Guard(ifLost: .opensNothing) { try $0.decoded(AvailabilityRow.self)?.keepStatus() }
            case .account:
                Guard(ifLost: .denied { try $0.closeAccount() }) {
                    try $0.decoded(absent: Account())?.follow()
                }
            case .deletion: Guard(ifLost: .rebuilt) { try $0.keepDeleted() }
            case .head: Guard(ifLost: .rebuilt) { try $0.decoded(HeadRow.self)?.follow() }
            case .groupProfile:
                Guard(ifLost: .opensNothing) { try $0.decoded(GroupProfile.self)?.follow() }
            case .retention:
                Guard(ifLost: .rebuilt) { try $0.decoded(absent: RetentionRow())?.follow() }
            case .membership: Guard(ifLost: .rebuilt) { try $0.followMember() }
            case .relation: Guard(absence: .closes, ifLost: .rebuilt) { try $0.followRelation() }
            // The guard of the head takes these along if the older conversation is plain.
            case .keyEpoch, .wrappedKeys: Guard(ifLost: .opensNothing) { _ in }
            // What these two say about erased messages goes into ``Erasures``.
            case .entry: Guard(ifLost: .rebuilt) { try $0.keepEdit() }
            case .droppedEntries: Guard(ifLost: .rebuilt) { _ in }
            case .retiredBlob: Guard(ifLost: .opensNothing) { try $0.keepRetired() }
            }
        }
    }
}

/// What going back does with one field of a row.
struct FieldRule<Row, Value> {
    let follow: (_ older: Row, _ newer: Row) throws -> Void

    /// The older value stands: it decides nothing, or follows from other fields.
    static func older(_ field: KeyPath<Row, Value>) -> Self { Self { _, _ in } }

    /// If the newer value differs, `keep` carries over what it has withdrawn or protected.
    static func guarded(_ field: KeyPath<Row, Value>, by keep: @escaping () throws -> Void) -> Self
    where Value: Equatable {
        Self { if $0[keyPath: field] != $1[keyPath: field] { try keep() } }
    }
}

/// A row as the older and the newer rows have it.
struct Difference<Row> {
    let key: [UInt8]
    let older: Row
    let newer: Row
    let shard: UInt32
    /// Whom or what the row is about, for people; nil if the older rows lack them.
    var subject: String?
    let enforcement: Enforcement

    var rows: OfflineRows { enforcement.rows }
    /// The owners of the row's partition, whichever of the two it has.
    var user: UserID { KeyPart.owner(of: key) }
    var conversation: ConversationID { KeyPart.owner(of: key) }

    /// Follows the rules of all fields. It takes one for each argument of the row's memberwise
    /// initializer, so a new field does not compile until it has a rule.
    func follow<each Value>(
        _ memberwise: (repeat each Value) -> Row, _ rules: repeat FieldRule<Row, each Value>
    ) throws {
        for rule in repeat each rules { try rule.follow(older, newer) }
    }

    /// Changes the older rows, unless the operator's options say otherwise, and reports it as one
    /// of a `kind`. `change` throws ``ServiceError`` if the rules of those rows do not allow it.
    func keep(
        _ kind: String?, _ reason: Enforcement.Reason = .access,
        _ change: (Applier) throws -> Void
    ) throws {
        guard let subject else { return }
        try enforcement.keep(kind, about: subject, reason, in: shard, change)
    }

    /// The same for a change that a command makes.
    func keep(_ kind: String?, _ reason: Enforcement.Reason = .access, by command: Command) throws {
        try keep(kind, reason) {
            if case .refused(let refusal) = try $0.apply(command) { throw refusal }
        }
    }

    func between<Other>(_ older: Other, _ newer: Other) -> Difference<Other> {
        Difference<Other>(
            key: key, older: older, newer: newer, shard: shard, subject: subject,
            enforcement: enforcement)
    }

    func about(_ subject: String?) -> Self {
        var other = self
        other.subject = subject
        return other
    }
}

extension Difference<[UInt8]?> {
    /// Both rows. Where one is absent, `absent` stands in for it, or the answer is nil.
    func decoded<Stored: StoredRow>(_ type: Stored.Type = Stored.self, absent: Stored? = nil) throws
        -> Difference<Stored>?
    {
        guard let before = try older.map({ try Stored(decoding: $0) }) ?? absent,
            let after = try newer.map({ try Stored(decoding: $0) }) ?? absent
        else { return nil }
        return between(before, after)
    }
}

extension KeyPart {
    /// The id of a key's partition.
    static func owner<Kind>(of key: [UInt8]) -> Identifier<Kind> {
        key.withUnsafeBytes { id(in: $0, at: 2) }
    }

    /// The id with which a key ends.
    static func last<Kind>(of key: [UInt8]) -> Identifier<Kind> {
        key.withUnsafeBytes { id(in: $0, at: key.count - 16) }
    }
}
