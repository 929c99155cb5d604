import ChatModel
import Foundation
import MagpieServer
import Platform
import WireProtocol

/// The calls of `magpie import`. They block.
extension OperatorAccess {
    func ask(import request: ImportRequest) throws -> ImportAnswer {
        try patiently { try exchange(TransferCalls.importBatch(request)) }
    }

    func user(named name: String) throws -> UserView {
        try Blocking.wait { try await ask(AccountAdminCalls.showAccount(name)) }.user
    }

    /// Founds a conversation if it is new, and adds those who have never been its members.
    func open(_ conversation: ImportedConversation, key: String) throws -> ConversationID {
        guard case .conversation(let id) = try ask(import: .conversation(key: key, conversation))
        else { throw Self.otherRelease }
        return id
    }

    /// Has new accounts join an open group.
    func addDefaultGroup(_ group: ConversationID) throws {
        let request = SettingsCalls.updateSettings([.setDefaultGroup(group, true)])
        _ = try Blocking.wait { try await ask(request) }
    }

    /// Nil when the server has no such conversation.
    func traces(_ question: ImportTraces.Question) throws -> ImportTraces? {
        guard case .traces(let traces) = try ask(import: .traces(question)) else {
            throw Self.otherRelease
        }
        return traces
    }

    /// The user names that earlier imports have bound to the keys of people.
    func usernames(of keys: [String]) throws -> [String?] {
        try stride(from: 0, to: keys.count, by: ImportRequest.keysMax).flatMap { start in
            let part = Array(keys[start...].prefix(ImportRequest.keysMax))
            guard case .usernames(let names) = try ask(import: .usernames(part)),
                names.count == part.count
            else { throw Self.otherRelease }
            return names
        }
    }

    func lacking(_ cids: [ClientMessageID], in id: ConversationID) throws -> Set<ClientMessageID> {
        guard case .lacking(let lacking) = try ask(import: .lacking(id, cids)) else {
            throw Self.otherRelease
        }
        return Set(lacking)
    }

    /// The present members of a conversation, by their ids.
    func members(of id: ConversationID) throws -> [UserID: MemberFacts] {
        var (members, cursor) = ([UserID: MemberFacts](), String?.none)
        repeat {
            let request = InventoryCalls.showMembers(id, Listing(cursor: cursor, limit: 200))
            let page = try Blocking.wait { try await ask(request) }
            for member in page.members {
                if let user = UserID(member.id) { members[user] = member }
            }
            cursor = page.cursor
        } while cursor != nil
        return members
    }

    /// Returns those who have left.
    func dismiss(
        _ users: [UserID], from group: ConversationID, heirs: [UserID], sparesAdded: Bool
    ) throws -> [UserID] {
        let request = ImportRequest.dismiss(group, users, heirs: heirs, sparesAdded: sparesAdded)
        guard case .dismissed(let left) = try ask(import: request) else { throw Self.otherRelease }
        return left
    }

    /// Asks with an empty batch, so that no file is uploaded for messages that would be refused.
    func isEncrypted(_ id: ConversationID) throws -> Bool {
        do {
            _ = try ask(import: .messages(id, []))
            return false
        } catch let error as ServiceError where error.code == .permissionDenied {
            return true
        }
    }

    private static var otherRelease: CommandFailure {
        CommandFailure("the server's answer does not fit: use its release of magpie")
    }
}
