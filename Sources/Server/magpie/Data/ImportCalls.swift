import ChatModel
import MagpieServer

/// The calls of `magpie import`. They block.
extension OperatorAccess {
    func ask(import request: ImportRequest) throws -> ImportAnswer {
        try ImportAnswer(decoding: patiently { try exchange("/admin/import", request.encoded()) })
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
