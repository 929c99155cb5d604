import ChatImport
import ChatModel
import Foundation
import MagpieServer
import Platform
import WireProtocol

/// Finds where only a name would decide whether an author is somebody who has an account here.
///
/// Neither mistake can be mended: one account for two people shows each the other's history, and
/// two accounts of one person cannot be merged. So the operator decides. Blocks.
struct ImportNamesakes {
    let survey: ImportSurvey
    let program: Program
    let accounts: ImportAccounts
    let server: OperatorAccess

    /// The authors and channels that an earlier import had under the same name, where nothing else
    /// shows that they are the same. A line each.
    func ofEarlierImports() throws -> [String] {
        // Other programs have identifiers for people and channels.
        guard [.whatsApp, .mattermost].contains(program) else { return [] }
        var (lines, continued, readers) = ([String](), Set<String>(), Set<String>())
        for extent in survey.conversations {
            let source = extent.source
            readers.formUnion(source.members.filter { source.stays[$0] != [] })
            if let id = try continuation(of: extent) {
                continued.insert(id.description)
            } else if program == .mattermost, try hasMessages(source) {
                lines.append("  the channel \(source.title)")
            }
        }
        for person in survey.people where readers.contains(person.key) {
            guard let username = accounts.earlier[person.key], !accounts.isNamed(person.key),
                !person.key.hasPrefix("whatsapp:+")
            else { continue }
            if username.isEmpty {
                if continued.isEmpty { lines.append("  \(person.name): a deleted account") }
            } else if try !takesPart(username, where: { continued.contains($0.id) }),
                try !isBlank(server.user(named: username))
            {
                lines.append("  \(person.name): \(username)")
            }
        }
        return lines
    }

    /// The authors who are new here, although an account has their name. A line each.
    func ofNewAuthors() throws -> [String] {
        let newcomers = survey.people.filter {
            accounts.earlier[$0.key] == nil && !accounts.isNamed($0.key)
        }
        if newcomers.isEmpty { return [] }
        // The export itself tells its authors apart.
        let taken = Set(accounts.earlier.values).union(accounts.namedUsernames)
        var byName: [String: [UserView]] = [:]
        for user in try users() where !taken.contains(user.username) {
            for name in Self.forms(user.username, user.displayName) {
                byName[name, default: []].append(user)
            }
        }
        return try newcomers.compactMap { person in
            let wish = UserName.suggestion(from: ImportAccounts.wish(of: person))
            // Nobody will use either of two accounts of a bot, or of somebody who is gone.
            let namesakes = try Self.forms(wish, person.name).flatMap { byName[$0] ?? [] }
                .filter { try (person.isActive || !$0.isUnclaimed) && !isBlank($0) }
            let usernames = Set(namesakes.map(\.username)).sorted().joined(separator: ", ")
            return namesakes.isEmpty ? nil : "  \(person.name): \(usernames)"
        }
    }

    /// What two names must have in common. A name without Latin letters gets the user name `user`.
    private static func forms(_ username: String, _ name: String) -> Set<String> {
        let plain = name.folding(options: .diacriticInsensitive, locale: nil).lowercased()
        let words = plain.split { !$0.isLetter && !$0.isNumber }.joined(separator: ".")
        return Set([username, words]).subtracting(["", "user"])
    }

    /// All accounts that `--as` can name.
    private func users() throws -> [UserView] {
        try Blocking.wait { [server] in
            try await server.all(AccountAdminCalls.listAccounts).map(\.user).filter {
                !$0.isBot && !$0.isGuest
            }
        }
    }

    /// The conversation here that has one of the first messages of a conversation of the export.
    private func continuation(of extent: ImportSurvey.Extent) throws -> ConversationID? {
        let source = extent.source
        var places: [(key: String, peer: String?, prefix: String)] = [
            (accounts.groupKey(source.key), nil, source.key)
        ]
        let earlierKey = source.earlier?.key ?? source.key
        places.append((earlierKey, nil, earlierKey))
        let pairs = [(source.members, source.key), (source.earlier?.pair ?? [], earlierKey)]
        for (pair, prefix) in pairs where (1...2).contains(pair.count) {
            places.append((accounts.scoped(pair[0]), accounts.scoped(pair[pair.count - 1]), prefix))
        }
        for (key, peer, prefix) in places {
            guard let id = try conversation(key, peer: peer) else { continue }
            let cids = extent.firstKeys.map { ImportDestination.cid(prefix, $0) }
            if try server.lacking(cids, in: id).count < cids.count { return id }
        }
        return nil
    }

    private func hasMessages(_ source: Conversation) throws -> Bool {
        guard let id = try conversation(accounts.groupKey(source.key), peer: nil) else {
            return false
        }
        return try Blocking.wait { [server] in
            try await server.ask(InventoryCalls.showConversation(id)).messageCount > 0
        }
    }

    private func conversation(_ key: String, peer: String?) throws -> ConversationID? {
        try server.traces(ImportTraces.Question(key: key, peer: peer, members: [], messages: []))?
            .conversation
    }

    /// An interrupted import leaves such accounts, which have neither an owner nor a history.
    private func isBlank(_ user: UserView) throws -> Bool {
        try user.isUnclaimed && !takesPart(user.username) { $0.messageCount > 0 }
    }

    private func takesPart(_ username: String, where isMeant: (ConversationFacts) -> Bool) throws
        -> Bool
    {
        var cursor: String?
        repeat {
            let request = InventoryCalls.listAccountConversations(username, Listing(cursor: cursor))
            let page = try Blocking.wait { [server] in try await server.ask(request) }
            guard page.partial != true else {
                throw CommandFailure("a shard is down: see 'magpie admin status'")
            }
            if page.conversations.contains(where: isMeant) { return true }
            cursor = page.cursor
        } while cursor != nil
        return false
    }
}
