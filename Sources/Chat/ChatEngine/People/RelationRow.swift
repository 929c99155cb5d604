import Bytes
import ChatModel
import LSMTree

/// What two users have decided about each other. It lies with their direct conversation, so that a
/// block and a message have one order.
struct RelationRow: StoredRow, PortableRecord {
    struct Side: Equatable, PortableRecord {
        var user: UserID
        var wantsFriend = false
        var blocks = false
        var writers = Circle.everyone

        static var blank: Self { Self(user: .zero) }

        mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
            try coder.field("user", &user)
            try coder.field("wantsFriend", &wantsFriend)
            try coder.field("blocks", &blocks)
            try coder.field("writers", &writers)
        }
    }

    var own: Side
    var other: Side

    var flipped: RelationRow { RelationRow(own: other, other: own) }
    var areFriends: Bool { own.wantsFriend && other.wantsFriend }

    var view: RelationView {
        let state: FriendState? =
            switch (own.wantsFriend, other.wantsFriend) {
            case (true, true): .friends
            case (true, false): .asked
            case (false, true): .asking
            case (false, false): nil
            }
        return RelationView(user: other.user, state: state, isBlocked: own.blocks)
    }

    /// Why nothing passes between the two; nil without a block.
    var block: ServiceError? {
        if own.blocks {
            return ServiceError(
                .permissionDenied, "you have blocked this person: unblock them first")
        }
        return other.blocks ? .unwelcome : nil
    }

    static var blank: Self { Self(own: .blank, other: .blank) }

    mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        try coder.fields(&own, &other)
        coder.show(["sides": [own, other]])
    }
}

extension RowView {
    /// The relation of a pair as one of the two sees it; nil if neither has decided anything.
    func relation(_ pair: ConversationID, of user: UserID) throws -> RelationRow? {
        let row: RelationRow? = try row(.conversations, KeySchema.relation(pair))
        return row?.own.user == user ? row : row?.flipped
    }

    /// Why a user may not write in a direct conversation; nil if they may.
    func objection(toWriter user: UserID, in pair: ConversationID) throws -> ServiceError? {
        try objection(under: relation(pair, of: user), in: pair)
    }

    /// The same, given the relation as the writer sees it.
    func objection(under relation: RelationRow?, in pair: ConversationID) throws -> ServiceError? {
        guard let relation else { return nil }
        #if PlantedBugs
            if PlantedBug.ignoreBlock.isOn, relation.other.blocks { return nil }
        #endif
        if let block = relation.block { return block }
        if relation.other.writers.includes(isFriend: relation.areFriends) { return nil }
        return try member(pair, relation.other.user)?.hasTakenPart == true ? nil : .unwelcome
    }

    /// Why a member may not send or edit; nil if they may. `isReply` is for a message that only its
    /// thread shows.
    func objection(
        toWriter user: UserID, _ member: MemberRow, in conversation: ConversationID,
        _ head: HeadRow,
        isReply: Bool = false
    ) throws -> ServiceError? {
        if head.kind == .direct { return try objection(toWriter: user, in: conversation) }
        guard head.isAdminsOnly, member.role < .admin, member.program != .webhook else {
            return nil
        }
        guard head.letsMembersReply else {
            return ServiceError(.permissionDenied, "only admins write in this group")
        }
        if isReply { return nil }
        return ServiceError(.permissionDenied, "only admins write outside this group's threads")
    }
}
