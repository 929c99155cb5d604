import ChatModel
import WireProtocol

/// What an account has to lose, in the sentences of a ``Destruction``.
struct Holdings {
    let account: AccountView
    private let server: OperatorAccess

    /// Throws if there is no such account.
    init(of named: AdminUser.Named, mayBeDeleted: Bool = false) async throws {
        server = try await named.target.access.find()
        account = try await server.ask(AccountAdminCalls.showAccount(named.name))
        guard mayBeDeleted || !account.user.isDeleted else {
            throw CommandFailure("no such user: \(named.name) was deleted")
        }
    }

    /// With the shown name, so that a similar user name is noticed.
    var name: String {
        let user = account.user
        return [user.handle, ""].contains(user.displayName)
            ? user.handle : "\(user.handle) (\(user.displayName))"
    }

    var identity: [String] {
        if account.user.isDeleted { return [] }
        return ["The account \(name) will be deleted, with its picture, friendships and drafts."]
    }

    var devices: [String] {
        account.devices == 0 ? [] : ["\(counted(account.devices, "device")) will be signed out."]
    }

    /// A guest's stay ends with their device.
    var stay: [String] {
        guard account.guestUntilMs != nil, account.devices > 0 else { return [] }
        return ["\(name) is a guest without a password, and cannot sign in again."]
    }

    /// Without an operator's account, only the token on the server's machine can name one.
    func role() async throws -> [String] {
        guard account.isOperator, !account.isDisabled else { return [] }
        let hasOther = try await server.all(AccountAdminCalls.listAccounts).contains {
            $0.isOperator && !$0.isDisabled && !$0.user.isDeleted && $0.user.id != account.user.id
        }
        if hasOther { return [] }
        return ["\(name) is the only operator. 'magpie admin user make-admin' names another."]
    }

    func invitations() async throws -> [String] {
        let all = try await server.all(InvitationCalls.listAllInvites)
        let count = all.count { $0.maker?.id == account.user.id }
        return count == 0 ? [] : ["\(counted(count, "invitation")) will be revoked."]
    }

    /// The ways in that end with a dismissal, because the account knows their secrets.
    func secrets(_ dismissal: Dismissal, _ keeping: AdminUser.Keeping) async throws -> [String] {
        let request = InventoryCalls.listKnownSecrets(account.user.id.description)
        guard let known = try await server.askIfAllowed(request) else { return [] }
        var programs: [String] = []
        for bot in known.bots {
            let what = [
                bot.token ? "its token" : nil, bot.eventsUrl.map { "its events URL \($0)" },
            ]
            let both = what.compactMap(\.self).joined(separator: " and ")
            programs.append("The bot \(bot.username) will lose \(both).")
        }
        if dismissal != .demote || account.isDisabled {
            programs += known.webhooks.map {
                "The webhook \($0.name) in \($0.title) will be revoked."
            }
        }
        if known.partial == true {
            programs.append("A shard is down, so more bots and webhooks may be affected.")
        }
        let seen =
            "\(counted(known.invitations, "invitation")) that \(name) has seen will be revoked."
        let invitations = known.invitations == 0 ? [] : [seen]
        if keeping.keepIntegrations || programs.isEmpty { return invitations }
        return invitations + programs + [
            "\(name) may know those secrets. --keep-integrations keeps them; 'magpie admin bot "
                + "new-token' and 'magpie admin webhook create' make new ones."
        ]
    }

    func conversations(erasingMessages: Bool) async throws -> [String] {
        var (all, progress) = (DeletionPreview(), Progress())
        repeat {
            let request = InventoryCalls.previewDeletion(
                account.user.id.description, erasingMessages, all.cursor)
            guard let part = try await server.askIfAllowed(request) else {
                return [
                    "Counting groups and messages needs the operator's token."
                ]
            }
            all.add(part)
            progress.show { _ in "counting: \(counted(all.messages, "message")) so far" }
        } while all.cursor != nil
        let messages = counted(all.messages, erasingMessages ? "message" : "private note")
        let files = all.files == 0 ? "" : " with \(counted(all.files, "file"))"
        let exempt = all.exempt.sorted { $0.key < $1.key }.map { id, count in
            "That includes \(counted(count, "message")) in \(id), which is exempt from retention."
        }
        return (all.groups == 0 ? [] : ["It will leave \(counted(all.groups, "group"))."])
            + (all.messages == 0 ? [] : ["\(messages)\(files) will be erased."]) + exempt
    }
}
