package import ChatModel

/// What admins of groups and operators do about webhooks and bots. Bots are named by user name or
/// id.
package enum ProgramCalls {
    /// A bot to be.
    package typealias NewBot = (username: String, displayName: String?, settings: BotSettings)

    package static let createWebhook = Endpoint<(ConversationID, String), WebhookView>(
        .post, "/v1/conversations/:conversation/webhooks", .user, id: "createWebhook",
        takes: .all(
            InPath.conversation,
            InBody.message(WireNewWebhook.self, ifEmpty: .blank) { wire, _ in wire.name }),
        gives: .created(webhook)
    ).audited { "add a webhook to group \($0.0)" }

    package static let listWebhooks = Endpoint<ConversationID, ListView<WebhookView>>(
        .get, "/v1/conversations/:conversation/webhooks", .user, id: "listWebhooks",
        takes: InPath.conversation, gives: .list(\WireWebhooks.webhooks, of: webhook))

    package static let revokeWebhook = Endpoint<(ConversationID, UserID), Void>(
        .delete, "/v1/conversations/:conversation/webhooks/:webhook", .user, id: "revokeWebhook",
        takes: .all(InPath.conversation, InPath.id("webhook")), gives: .noContent
    ).audited { "revoke webhook \($0.1)" }

    package static let listBots = Endpoint<ConversationID, ListView<UserView>>(
        .get, "/v1/conversations/:conversation/bots", .user, id: "listBots",
        takes: InPath.conversation, gives: ProfileCalls.users,
        note: "The bots and webhooks among the members.")

    package static let adminCreateWebhook = Endpoint<(ConversationID, String), WebhookView>(
        .post, "/admin/webhooks", .operatorToken, id: "adminCreateWebhook",
        takes: InBody.message(WireNewWebhook.self, ifEmpty: .blank) { wire, _ in
            (try FieldReader.identifier(wire.conversation, "conversation"), wire.name)
        } write: {
            ($1.conversation, $1.name) = ($0.0.description, $0.1)
        }, gives: .created(webhook)
    ).audited { "add a webhook to group \($0.0)" }

    package static let adminListWebhooks = Endpoint<Listing, ListView<WebhookView>>(
        .get, "/admin/webhooks", .operators, id: "adminListWebhooks",
        takes: InQuery.paging, gives: .list(\WireWebhooks.webhooks, of: webhook))

    package static let adminGetWebhook = Endpoint<UserID, WebhookView>(
        .get, "/admin/webhooks/:webhook", .operators, id: "adminGetWebhook",
        takes: InPath.id("webhook"), gives: .ok(webhook))

    package static let adminRevokeWebhook = Endpoint<UserID, Void>(
        .delete, "/admin/webhooks/:webhook", .operators, id: "adminRevokeWebhook",
        takes: InPath.id("webhook"), gives: .noContent
    ).audited { "revoke webhook \($0)" }

    package static let adminCreateBot = Endpoint<NewBot, BotView>(
        .post, "/admin/bots", .operators, id: "adminCreateBot", takes: newBot, gives: .created(bot)
    ).audited { "add bot \(AuditLine.account($0.username))" }

    package static let adminListBots = Endpoint<Listing, ListView<BotView>>(
        .get, "/admin/bots", .operators, id: "adminListBots",
        takes: InQuery.paging, gives: .list(\WireBots.bots, of: bot))

    package static let adminGetBot = Endpoint<String, BotView>(
        .get, "/admin/bots/:name", .operators, id: "adminGetBot", takes: InPath.name,
        gives: .ok(bot))

    package static let adminChangeBot = Endpoint<(String, BotChange), BotView>(
        .patch, "/admin/bots/:name", .operators, id: "adminChangeBot",
        takes: .all(InPath.name, botPatch), gives: .ok(bot)
    ).audited { "change bot \(AuditLine.account($0.0))" }

    package static let adminRenewBotToken = Endpoint<String, BotView>(
        .post, "/admin/bots/:name/new-token", .operators, id: "adminRenewBotToken",
        takes: InPath.name, gives: .ok(bot)
    ).audited { "replace the token of bot \(AuditLine.account($0))" }

    /// Posts a test event to the bot's URL.
    package static let adminTestBot = Endpoint<String, Void>(
        .post, "/admin/bots/:name/test", .operators, id: "adminTestBot",
        takes: InPath.name, gives: .noContent
    ).audited { "test bot \(AuditLine.account($0))" }

    private static let newBot: RequestCodec<NewBot> = InBody.message(
        WireNewBot.self, ifEmpty: .blank
    ) { wire, _ in
        guard wire.commands.count <= BotSettings.commandsMax else {
            throw ServiceError.invalid("commands", "are more than \(BotSettings.commandsMax)")
        }
        let commands = try wire.commands.map {
            try BotSettings.command(typed: $0, field: "commands")
        }
        let settings = BotSettings(
            eventsURL: wire.eventsURL.isEmpty ? nil : wire.eventsURL,
            commands: Set(commands).sorted())
        return (wire.username, wire.displayName.isEmpty ? nil : wire.displayName, settings)
    } write: { new, wire in
        (wire.username, wire.displayName) = (new.username, new.displayName ?? "")
        (wire.eventsURL, wire.commands) = (new.settings.eventsURL ?? "", new.settings.commands)
    }

    private static let botPatch = InBody.message(WireBotPatch.self, ifEmpty: .blank) { wire, _ in
        var change = BotChange()
        if wire.hasDisplayName { change.displayName = wire.displayName }
        if wire.hasEventsURL { change.eventsURL = wire.eventsURL }
        if wire.hasAddCommand {
            change.addCommand = try BotSettings.command(typed: wire.addCommand, field: "addCommand")
        }
        if wire.hasRemoveCommand {
            change.removeCommand = try BotSettings.command(
                typed: wire.removeCommand, field: "removeCommand")
        }
        return change
    } write: { (change: BotChange, wire) in
        if let name = change.displayName { wire.displayName = name }
        if let url = change.eventsURL { wire.eventsURL = url }
        if let command = change.addCommand { wire.addCommand = command }
        if let command = change.removeCommand { wire.removeCommand = command }
    }

    private static let webhook = WireForm<WebhookView, WireWebhook> { view, wire, request in
        (wire.id, wire.name, wire.createdAtMs) = (view.id.description, view.name, view.createdAtMs)
        (wire.conversation, wire.title) = (view.conversation.description, view.title)
        if let maker = view.maker { wire.by = request.writer.user(maker) }
        guard let secret = view.secret else { return }
        let base = request.relayURL ?? request.outsideURL ?? request.baseURL
        wire.url = base + (base.hasSuffix("/") ? "" : "/") + "hooks/" + secret
    } read: { wire in
        var view = WebhookView(
            id: try FieldReader.identifier(wire.id, "id"), name: wire.name,
            conversation: try FieldReader.identifier(wire.conversation, "conversation"),
            title: wire.title, maker: wire.hasBy ? try WireViews.user(wire.by) : nil,
            createdAtMs: wire.createdAtMs)
        view.url = wire.url.isEmpty ? nil : wire.url
        return view
    }

    private static let bot = WireForm<BotView, WireBot> { view, wire, request in
        (wire.user, wire.signedOut) = (request.writer.user(view.user), !view.hasToken)
        (wire.eventsURL, wire.commands) = (view.eventsURL ?? "", view.user.commands)
        guard let secrets = view.secrets else { return }
        (wire.token, wire.appToken) = (secrets.token, secrets.appToken)
        wire.signingSecret = secrets.signingSecret
    } read: { wire in
        var view = BotView(
            user: try WireViews.user(wire.user),
            eventsURL: wire.eventsURL.isEmpty ? nil : wire.eventsURL, hasToken: !wire.signedOut)
        if wire.token.isEmpty { return view }
        view.secrets = BotSecrets(
            token: wire.token, appToken: wire.appToken, signingSecret: wire.signingSecret)
        return view
    }
}

extension WireBots: WireListPage {}
extension WireWebhooks: WireListPage {}
