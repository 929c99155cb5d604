import ChatImport
import ChatModel
import Foundation
import MagpieServer

/// The accounts of an export's authors, by the authors' keys. Blocks.
struct ImportAccounts {
    /// Keeps the authors apart from their namesakes in other exports.
    let scope: String?
    /// The user names of the accounts that `--as` names.
    let namedUsernames: Set<String>
    private(set) var newCount = 0
    private(set) var invitations: [(person: Person, username: String, code: InvitationID)] = []
    /// The user names that earlier imports gave to the export's people, also to its bystanders.
    private(set) var earlier: [String: String] = [:]

    /// The guests who had accounts before this run.
    private var earlierGuests: [UserView] = []
    private let authors: [Person]
    private let named: [String: String]
    private let server: OperatorAccess
    private var accounts: [String: (id: UserID, username: String, isActive: Bool)] = [:]

    /// Checks `named`, the user names of `--as`, against the server, and changes nothing.
    init(
        _ authors: [Person], bystanders: [String], named: [String: String], scope: String?,
        on server: OperatorAccess
    ) throws {
        (self.authors, self.named, self.scope, self.server) = (authors, named, scope, server)
        let wanted = try named.mapValues { name in
            do {
                return try server.user(named: name).username
            } catch {
                throw CommandFailure("--as …=\(name): \(error)")
            }
        }
        namedUsernames = Set(wanted.values)
        let keys = authors.map(\.key) + bystanders
        let bound = try server.usernames(of: keys.map(scoped))
        for (key, username) in zip(keys, bound) { earlier[key] = username }
        for case (let author, let username?) in zip(authors, bound) {
            if wanted[author.key] ?? username != username {
                throw CommandFailure(
                    "\(author.name.escaped) was imported as another account: leave this author "
                        + "out of --as, or give --scope WORD if this is another person")
            }
        }
    }

    /// The user name is empty if the account was deleted.
    subscript(key: String) -> (id: UserID, username: String, isActive: Bool)? { accounts[key] }

    /// Whether `--as` names the author's account.
    func isNamed(_ key: String) -> Bool { named[key] != nil }

    func scoped(_ key: String) -> String { scope.map { "\($0)\0\(key)" } ?? key }

    /// The server's key for the group of a conversation's key.
    func groupKey(_ key: String) -> String { scoped("\0" + key) }

    /// What has become of the guests who had accounts before.
    var remarks: [String] {
        let names = Dictionary(grouping: earlierGuests, by: \.isRestricted).mapValues {
            $0.map(\.username).sorted().joined(separator: ", ")
        }
        return [
            names[true].map { "These guests had accounts already, which are restricted: \($0)." },
            names[false].map {
                "These guests keep ordinary accounts, unless you run 'magpie admin user restrict "
                    + "NAME': \($0)."
            },
        ].compactMap(\.self)
    }

    /// Finds or makes each account. Guests come first, since a cluster with a node of 0.5.0
    /// refuses them.
    mutating func create() throws {
        var progress = Progress()
        for author in authors.filter(\.isGuest) + authors.filter({ !$0.isGuest }) {
            progress.show { _ in "\(accounts.count) of \(authors.count) authors" }
            try add(author)
        }
    }

    /// Finds or makes the account that owns a group in which no member may. It gets no link. Each
    /// group has its own, so that whoever takes it over gets no other.
    func caretaker(of group: Conversation) throws -> (id: UserID, username: String) {
        let request = ImportRequest.person(
            key: caretakerKey(group), name: "Caretaker", wish: "caretaker", account: nil)
        guard case .person(let id, let username, _) = try server.ask(import: request),
            !username.isEmpty
        else { throw CommandFailure("nobody is left who may own \(group.title.escaped)") }
        return (id, username)
    }

    /// The user name of a group's caretaker, if it has ever had one.
    func caretakerName(of group: Conversation) throws -> String? {
        try server.usernames(of: [caretakerKey(group)])[0]
    }

    private func caretakerKey(_ group: Conversation) -> String { scoped("caretaker:" + group.key) }

    /// What the user name of a new account is made from.
    static func wish(of person: Person) -> String {
        let latin = person.name.applyingTransform(.toLatin, reverse: false)?
            .folding(options: .diacriticInsensitive, locale: nil)
        let words = (latin ?? person.name).split(separator: " ")
            .filter { $0.contains { $0.isLetter || $0.isNumber } }
        return person.username ?? words.joined(separator: ".")
    }

    private mutating func add(_ person: Person) throws {
        let request = ImportRequest.person(
            key: scoped(person.key), name: String(person.name.prefix(255)),
            wish: Self.wish(of: person), account: named[person.key], isGuest: person.isGuest)
        guard case .person(let id, let username, let code) = try server.ask(import: request) else {
            return
        }
        accounts[person.key] = (id, username, person.isActive)
        guard let code else {
            guard person.isGuest, person.isActive, !username.isEmpty else { return }
            return earlierGuests.append(try server.user(named: username))
        }
        newCount += 1
        if person.isActive { invitations.append((person, username, code)) }
    }
}
