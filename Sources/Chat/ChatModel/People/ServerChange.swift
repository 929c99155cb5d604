import Bytes

/// A change to what the meta shard keeps about people.
package enum ServerChange: Equatable, Sendable {
    case invite(Invitation)
    /// Counts a use. A link with a limit counts each user once, so that a retry costs nothing.
    case useInvitation(InvitationID, by: UserID)
    case revokeInvitation(InvitationID)
    case report(ReportID, Report)
    case closeReport(ReportID)
    case letMembersInvite(Bool)
    /// Whether new accounts join a group.
    case setDefaultGroup(ConversationID, Bool)
    /// Notes which account a person at the provider, or an imported author, has.
    case bind(SubjectID, to: UserID)
    /// Revokes all that a user has made.
    case revokeInvitations(of: UserID)
    case setRetention(RetentionPolicy)
    /// Sets the policy, but keeps for so long what is kept now.
    case delayRetention(RetentionPolicy, byMs: Milliseconds)
    case expireReportCopies
    /// Whether an open server asks for invitations.
    case requireInvitation(Bool)
    case requireSecondFactor(SecondFactorRequirement)
    /// Notes that an operator gets to see these codes.
    case showInvitations([InvitationID], to: UserID)

    init(from reader: inout ByteReader) throws(DecodeError) {
        switch try reader.readByte() {
        case 1: self = .invite(try Invitation(from: &reader))
        case 2: self = .useInvitation(try reader.readID(), by: try reader.readID())
        case 3: self = .revokeInvitation(try reader.readID())
        case 4: self = .report(try reader.readID(), try Report(from: &reader))
        case 5: self = .closeReport(try reader.readID())
        case 6: self = .letMembersInvite(try reader.readFlag())
        case 7: self = .setDefaultGroup(try reader.readID(), try reader.readFlag())
        case 8: self = .bind(try reader.readID(), to: try reader.readID())
        case 9: self = .revokeInvitations(of: try reader.readID())
        case 10: self = .setRetention(try RetentionPolicy(from: &reader))
        case 11:
            self = .delayRetention(
                try RetentionPolicy(from: &reader), byMs: try reader.readVarint())
        case 12: self = .expireReportCopies
        case 13: self = .requireInvitation(try reader.readFlag())
        case 14: self = .requireSecondFactor(try reader.readCase())
        case 15:
            var ids: [InvitationID] = []
            for _ in 0..<(try reader.readCount(max: reader.remaining)) {
                ids.append(try reader.readID())
            }
            self = .showInvitations(ids, to: try reader.readID())
        default: throw .invalid(offset: reader.offset - 1, what: "server change")
        }
    }

    private var kind: UInt8 {
        switch self {
        case .invite: 1
        case .useInvitation: 2
        case .revokeInvitation: 3
        case .report: 4
        case .closeReport: 5
        case .letMembersInvite: 6
        case .setDefaultGroup: 7
        case .bind: 8
        case .revokeInvitations: 9
        case .setRetention: 10
        case .delayRetention: 11
        case .expireReportCopies: 12
        case .requireInvitation: 13
        case .requireSecondFactor: 14
        case .showInvitations: 15
        }
    }

    func write(to writer: inout ByteWriter) {
        writer.write(kind)
        switch self {
        case .invite(let invitation): invitation.write(to: &writer)
        case .useInvitation(let id, let user):
            writer.write(id: id)
            writer.write(id: user)
        case .revokeInvitation(let id): writer.write(id: id)
        case .revokeInvitations(let maker): writer.write(id: maker)
        case .setRetention(let policy): policy.write(to: &writer)
        case .delayRetention(let policy, let ms):
            policy.write(to: &writer)
            writer.write(varint: ms)
        case .report(let id, let report):
            writer.write(id: id)
            report.write(to: &writer)
        case .showInvitations(let ids, let user):
            writer.write(varint: UInt64(ids.count))
            for id in ids { writer.write(id: id) }
            writer.write(id: user)
        case .closeReport(let id): writer.write(id: id)
        case .expireReportCopies: break
        case .requireSecondFactor(let requirement): writer.write(requirement.rawValue)
        case .letMembersInvite(let isOn), .requireInvitation(let isOn): writer.write(flag: isOn)
        case .setDefaultGroup(let group, let isOn):
            writer.write(id: group)
            writer.write(flag: isOn)
        case .bind(let subject, let user):
            writer.write(id: subject)
            writer.write(id: user)
        }
    }
}
