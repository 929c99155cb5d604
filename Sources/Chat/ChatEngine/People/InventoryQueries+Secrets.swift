package import ChatModel
import LSMTree

/// The secrets that an account knows, and the chores that end them after its ``Dismissal``.
///
/// Only operators see bots' tokens and others' invitations, so those lists are walked only for an
/// account that is or was one.
extension InventoryQueries {
    private struct BotKnowledge: Equatable, Sendable {
        let bot: BotView
        let devices: [DeviceID]
        let url: String?
    }

    /// What a dismissal would end.
    package func secrets(knownTo user: UserID) throws -> KnownSecrets {
        var known = KnownSecrets()
        let account = try chat.account(user)
        if account.isOperator || account.wasOperator {
            known.invitations = try invitations(seenBy: user).count
            known.bots = try bots(knownTo: user).map { found in
                var shown = KnownBot()
                (shown.id, shown.username) = ("\(found.bot.user.id)", found.bot.user.username)
                (shown.token, shown.eventsUrl) = (!found.devices.isEmpty, found.url)
                return shown
            }
        }
        known.webhooks = try webhooks(madeBy: user).map { found in
            var shown = KnownWebhook()
            (shown.id, shown.name, shown.title) = ("\(found.id)", found.name, found.title)
            return shown
        }
        if chat.hasMetSilence { known.partial = true }
        return known
    }

    /// The commands that end what an account knows and has no right to.
    func endings(ofSecretsKnownTo user: UserID, _ account: Account) throws -> [Command] {
        let isClosed = account.status != .active
        let isOusted = account.isOperator ? isClosed : account.wasOperator
        var commands: [Command] = []
        if isOusted {
            commands = try invitations(seenBy: user).map { .people(.server(.revokeInvitation($0))) }
        }
        if account.sparesPrograms { return commands }
        for found in isOusted ? try bots(knownTo: user) : [] {
            let bot = found.bot.user.id
            commands += found.devices.map { Command.user(.revokeDevice(user: bot, device: $0)) }
            if found.url != nil {
                commands.append(.program(.changeBot(bot, BotChange(eventsURL: ""))))
            }
        }
        for found in isClosed ? try webhooks(madeBy: user) : [] {
            commands.append(.program(.removeWebhook(found.conversation, found.id, by: nil)))
        }
        return commands
    }

    private func invitations(seenBy user: UserID) throws -> [InvitationID] {
        var found: [InvitationID] = []
        try view.scan(.meta, prefix: ShardTable.invitations.key()) { rest, value in
            let invitation: Invitation = try view.row(.meta, rest, value: value)
            if invitation.seenBy.contains(user) { found.append(invitation.id) }
            return true
        }
        return found
    }

    private func bots(knownTo user: UserID) throws -> [BotKnowledge] {
        var (found, listing) = ([BotKnowledge](), Listing(limit: limits.pageMax))
        repeat {
            let part = try chat.list(.bots, listing) { (row: TableRow<UserKind>) -> BotKnowledge? in
                guard let settings = try chat.programs.botSettings(row.id),
                    let bot = try chat.programs.bot(row.id)
                else {
                    return nil
                }
                // If nobody noted who got a token or chose a URL, it may have been any operator.
                let knowsToken = (settings.tokenSeenBy ?? user) == user
                let devices = knowsToken ? try DeviceRow.all(view, row.id).map(\.id) : []
                let url = (settings.urlChosenBy ?? user) == user ? settings.eventsURL : nil
                if devices.isEmpty, url == nil { return nil }
                return BotKnowledge(bot: bot, devices: devices, url: url)
            }
            found += part.items
            listing.cursor = part.cursor
        } while listing.cursor != nil
        return found
    }

    /// Only a member makes a webhook, and only its maker sees its URL.
    private func webhooks(madeBy user: UserID) throws -> [WebhookView] {
        let conversations = try chat.narrowedToAnswering().exports.conversations(ever: user)
        let programs = try chat.collect(conversations) { try ProgramRules.programs(view, in: $0) }
            .values
        return try chat.collect(Array(programs.joined())) { try chat.programs.webhook($0) }.values
            .filter { $0.maker?.id == user }
    }
}
