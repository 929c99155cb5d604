import Bytes
import ChatModel

extension ServerChange {
    init(from reader: inout ByteReader) throws(DecodeError) {
        switch try reader.readByte() {
        case 1: self = try reader.read(Self.invite)
        case 2: self = try reader.read(Self.useInvitation)
        case 3: self = try reader.read(Self.revokeInvitation)
        case 4: self = try reader.read(Self.report)
        case 5: self = try reader.read(Self.closeReport)
        case 6: self = try reader.read(Self.letMembersInvite)
        case 7: self = try reader.read(Self.setDefaultGroup)
        case 8: self = try reader.read(Self.bind)
        case 9: self = try reader.read(Self.revokeInvitations)
        case 10: self = try reader.read(Self.setRetention)
        case 11: self = try reader.read(Self.delayRetention)
        case 12: self = .expireReportCopies
        case 13: self = try reader.read(Self.requireInvitation)
        case 14: self = try reader.read(Self.requireSecondFactor)
        case 15: self = try reader.read(Self.showInvitations)
        default: throw reader.unknown("server change")
        }
    }

    func define(_ visitor: inout CommandVisitor) throws {
        switch self {
        case .invite(let new):
            visitor.fields(kind: 1, new)
            try visitor.rule(in: .meta, since: 2, .addition) { try ServerRules($0).invite(new) }
        case .useInvitation(let id, let user):
            visitor.fields(kind: 2, id, user)
            try visitor.rule(in: .meta, since: 2, .urgent) { try ServerRules($0).use(id, by: user) }
        case .revokeInvitation(let id):
            visitor.fields(kind: 3, id)
            try visitor.rule(in: .meta, since: 2, .urgent) { try ServerRules($0).forget(id) }
        case .report(let id, let report):
            visitor.fields(kind: 4, id, report)
            try visitor.rule(in: .meta, since: report.copy == nil ? 2 : 3, .addition) {
                try ReportRules($0).file(report, as: id)
            }
        case .closeReport(let id):
            visitor.fields(kind: 5, id)
            try visitor.rule(in: .meta, since: 2, .urgent) { try ReportRules($0).close(id) }
        case .letMembersInvite(let isOn):
            visitor.fields(kind: 6, isOn)
            try visitor.rule(in: .meta, since: 2, .urgent) {
                $0.set(ShardTable.membersMayInvite.key(), isOn)
            }
        case .setDefaultGroup(let group, let isOn):
            visitor.fields(kind: 7, group, isOn)
            try visitor.rule(in: .meta, since: 2, .urgent) {
                try ServerRules($0).setDefaultGroup(group, isOn)
            }
        case .bind(let subject, let user):
            visitor.fields(kind: 8, subject, user)
            try visitor.rule(in: .meta, since: 2, .urgent) {
                $0.rows.put(.meta, ShardTable.subjects.key(subject.bytes), user)
            }
        case .revokeInvitations(let maker):
            visitor.fields(kind: 9, maker)
            try visitor.rule(in: .meta, since: 2, .urgent) {
                try ServerRules.invitations($0.rows, of: maker).forEach(ServerRules($0).forget)
            }
        case .setRetention(let policy):
            visitor.fields(kind: 10, policy)
            try visitor.rule(in: .meta, since: 2, .urgent) {
                try RetentionRules($0).setRetention(policy, delayMs: nil)
            }
        case .delayRetention(let policy, let ms):
            visitor.fields(kind: 11, policy, ms)
            try visitor.rule(in: .meta, since: 3, .urgent) {
                try RetentionRules($0).setRetention(policy, delayMs: ms)
            }
        case .expireReportCopies:
            visitor.fields(kind: 12)
            try visitor.rule(in: .meta, since: 3, .urgent) { try ReportRules($0).expireCopies() }
        case .requireInvitation(let isOn):
            visitor.fields(kind: 13, isOn)
            try visitor.rule(in: .meta, since: 3, .urgent) {
                $0.set(ShardTable.invitationRequired.key(), isOn)
            }
        case .requireSecondFactor(let whom):
            visitor.fields(kind: 14, whom)
            try visitor.rule(in: .meta, since: 4, .revocation) {
                SecondFactorRules($0).require(whom)
            }
        case .showInvitations(let ids, let user):
            visitor.fields(kind: 15, ids, user)
            try visitor.rule(in: .meta, since: 5, .urgent) {
                try ServerRules($0).show(ids, to: user)
            }
        }
    }
}
