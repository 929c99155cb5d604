package import ChatModel
internal import SwiftProtobuf

// Requests and answers about webhooks and bots, in both directions.

extension PeopleBody {
    /// `POST …/webhooks`. Without a group in the path, the body names it.
    package func newWebhook(in group: ConversationID?) throws(ServiceError) -> ProgramRequest {
        let wire = try parse(WireNewWebhook.self)
        if let group { return .addWebhook(group, name: wire.name) }
        return .addWebhook(
            try FieldReader.identifier(wire.conversation, "conversation"), name: wire.name)
    }

    /// `POST /admin/bots`.
    package func newBot() throws(ServiceError) -> ProgramRequest {
        let wire = try parse(WireNewBot.self)
        guard wire.commands.count <= BotSettings.commandsMax else {
            throw FieldReader.refusal("commands", "are more than \(BotSettings.commandsMax)")
        }
        var commands: Set<String> = []
        for typed in wire.commands {
            commands.insert(try BotSettings.command(typed: typed, field: "commands"))
        }
        let settings = BotSettings(
            eventsURL: wire.eventsURL.isEmpty ? nil : wire.eventsURL, commands: commands.sorted())
        return .addBot(
            username: wire.username, displayName: wire.displayName.isEmpty ? nil : wire.displayName,
            settings)
    }

    /// `PATCH /admin/bots/{name}`.
    package func botChange() throws(ServiceError) -> BotChange {
        let wire = try parse(WireBotPatch.self)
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
    }
}

extension HTTPBodyEncoder {
    /// The body of an operator's request in JSON; nil if it has none.
    package static func programs(_ request: ProgramRequest) -> [UInt8]? {
        switch request {
        case .addWebhook(let group, let name):
            var wire = WireNewWebhook()
            (wire.conversation, wire.name) = (group.description, name)
            return WireCodec.encode(wire, .json)
        case .addBot(let username, let displayName, let settings):
            var wire = WireNewBot()
            (wire.username, wire.displayName) = (username, displayName ?? "")
            (wire.eventsURL, wire.commands) = (settings.eventsURL ?? "", settings.commands)
            return WireCodec.encode(wire, .json)
        case .changeBot(_, let change):
            var wire = WireBotPatch()
            if let name = change.displayName { wire.displayName = name }
            if let url = change.eventsURL { wire.eventsURL = url }
            if let command = change.addCommand { wire.addCommand = command }
            if let command = change.removeCommand { wire.removeCommand = command }
            return WireCodec.encode(wire, .json)
        case .webhooks, .webhook, .revokeWebhook, .bots, .bot, .renewToken, .testBot: return nil
        }
    }
}

extension HTTPAnswerEncoder {
    /// - Parameter base: the URL with which those of webhooks begin.
    package func programs(_ answer: ProgramAnswer, base: String) -> [UInt8] {
        switch answer {
        case .done: return []
        case .webhook(let view): return encode(webhook(view, base))
        case .bot(let view): return encode(bot(view))
        case .webhooks(let list):
            var wire = WireWebhooks()
            wire.webhooks = list.items.map { webhook($0, base) }
            if let cursor = list.cursor { wire.cursor = cursor }
            wire.partial = list.isPartial
            return encode(wire)
        case .bots(let list):
            var wire = WireBots()
            wire.bots = list.items.map(bot)
            if let cursor = list.cursor { wire.cursor = cursor }
            wire.partial = list.isPartial
            return encode(wire)
        }
    }

    private func webhook(_ view: WebhookView, _ base: String) -> WireWebhook {
        var wire = WireWebhook()
        (wire.id, wire.name) = (view.id.description, view.name)
        (wire.conversation, wire.title) = (view.conversation.description, view.title)
        wire.createdAtMs = view.createdAtMs
        if let maker = view.maker { wire.by = writer.user(maker) }
        if let secret = view.secret { wire.url = "\(base)/hooks/\(secret)" }
        return wire
    }

    private func bot(_ view: BotView) -> WireBot {
        var wire = WireBot()
        wire.user = writer.user(view.user)
        (wire.eventsURL, wire.commands) = (view.eventsURL ?? "", view.user.commands)
        wire.signedOut = !view.hasToken
        if let secrets = view.secrets {
            (wire.token, wire.appToken) = (secrets.token, secrets.appToken)
            wire.signingSecret = secrets.signingSecret
        }
        return wire
    }
}

/// A webhook, as the `magpie` command reads it from JSON.
package struct WebhookAnswer: Sendable {
    /// All but its URL.
    package let webhook: WebhookView
    /// Only in the answer that makes it.
    package let url: String?

    package init(json: [UInt8]) throws(ServiceError) {
        let wire = try FieldReader.parse(WireWebhook.self, json, .json, what: "answer")
        webhook = WebhookView(
            id: try FieldReader.identifier(wire.id, "id"), name: wire.name,
            conversation: try FieldReader.identifier(wire.conversation, "conversation"),
            title: wire.title, maker: wire.hasBy ? try WireViews.user(wire.by) : nil,
            createdAtMs: wire.createdAtMs)
        url = wire.url.isEmpty ? nil : wire.url
    }
}

extension BotView {
    package init(json: [UInt8]) throws(ServiceError) {
        let wire = try FieldReader.parse(WireBot.self, json, .json, what: "answer")
        self.init(
            user: try WireViews.user(wire.user),
            eventsURL: wire.eventsURL.isEmpty ? nil : wire.eventsURL, hasToken: !wire.signedOut)
        if wire.token.isEmpty { return }
        secrets = BotSecrets(
            token: wire.token, appToken: wire.appToken, signingSecret: wire.signingSecret)
    }
}
