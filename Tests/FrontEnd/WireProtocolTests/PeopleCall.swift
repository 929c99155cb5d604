import ChatModel
import SwiftProtobuf

@testable import WireProtocol

/// The calls about people that have a body.
enum PeopleCall: CaseIterable {
    case guest, deletion, invite, report, mine, settings, profile, rules

    /// A good body with every field.
    func sample(_ encoding: WireEncoding) throws -> [UInt8] {
        let (c, p) = (GoldenLineTests.c, GoldenLineTests.p)
        let line =
            switch self {
            case .guest: #"{"invite":"code","displayName":"Gus","device":"web"}"#
            case .deletion: #"{"password":"secret","eraseMessages":true}"#
            case .invite: #"{"conversation":"\#(c)","uses":0,"expiresMs":"5","guestUntilMs":6}"#
            case .report: #"{"user":"\#(p)","reason":"spam","conversation":"\#(c)","seq":"7"}"#
            case .mine: GoldenLineTests.mine
            case .settings: #"{"membersMayInvite":false,"addGroup":"\#(c)","removeGroup":"\#(c)"}"#
            case .profile: #"{"whoMayWrite":"FRIENDS","whoMayAdd":"NOBODY"}"#
            case .rules: #"{"adminsOnly":true,"openHistory":false,"open":false}"#
            }
        return encoding == .json
            ? Array(line.utf8) : try wire.init(jsonString: line).serializedBytes()
    }

    private var wire: any SwiftProtobuf.Message.Type {
        switch self {
        case .guest: WireNewAccount.self
        case .deletion: WireAccountDeletion.self
        case .invite: WireInvite.self
        case .report: WireNewReport.self
        case .mine: WireMine.self
        case .settings: WireServerSettingsPatch.self
        case .profile: WireProfilePatch.self
        case .rules: WireConversationPatch.self
        }
    }

    /// Nil if the body is read.
    func refusal(of bytes: [UInt8], _ encoding: WireEncoding) -> ServiceError? {
        do {
            switch self {
            case .guest: _ = try SignInCalls.createGuest.read(bytes, encoding)
            case .deletion: _ = try ProfileCalls.deleteMe.read(bytes, encoding)
            case .invite: _ = try InvitationCalls.createInvite.read(bytes, encoding)
            case .report: _ = try ModerationCalls.createReport.read(bytes, encoding)
            case .mine: _ = try ConversationCalls.updateMine.read(bytes, encoding)
            case .settings: _ = try SettingsCalls.updateSettings.read(bytes, encoding)
            case .profile: _ = try ProfileCalls.updateMe.read(bytes, encoding)
            case .rules: _ = try ConversationCalls.updateConversation.read(bytes, encoding)
            }
            return nil
        } catch {
            return error as? ServiceError ?? ServiceError(.internal, "\(error)")
        }
    }
}
