import Bytes
import ChatModel
import Session
import WireProtocol

/// Writes what a bot is told as Slack would.
struct EventWriter: Sendable {
    private let objects: SlackObjects

    init(links: any MediaLinks, baseURL: String) {
        objects = SlackObjects(links: links, baseURL: baseURL)
    }

    /// It is the same for each repeat of an event. A restore reuses seqs, so the time is in it.
    static func id(of event: BotEvent) -> String {
        let conversation = Hex.encode(event.channel.id.bytes).uppercased()
        let part = event.position.isEnd ? "M" : "E"
        return "Ev\(conversation)\(part)\(event.position.seq)T\(event.atMs)"
    }

    /// An `event_callback`, or the fields of a slash command.
    func payload(_ delivery: BotDelivery) -> Fields {
        let event = delivery.event
        let common: Fields = [
            "token": "", "team_id": SlackID.team, "api_app_id": SlackID.app(delivery.bot),
        ]
        if case .command(let name, let call) = event.body {
            return common.with(command(name, call, delivery))
        }
        let authorization: Fields = [
            "team_id": SlackID.team, "user_id": SlackID.user(delivery.bot), "is_bot": true,
            "is_enterprise_install": false,
        ]
        return common.with([
            "type": "event_callback", "event": fields(of: event), "event_id": Self.id(of: event),
            "event_time": event.atMs / 1_000, "authorizations": [authorization],
        ])
    }

    private func command(_ name: String, _ call: BotMessage, _ delivery: BotDelivery) -> Fields {
        let channel = delivery.event.channel
        let url = objects.baseURL + SlackCalls.respond(delivery.permit ?? "").target
        return [
            "command": name, "text": objects.text(of: call),
            "user_id": SlackID.user(call.author.id), "user_name": call.author.username,
            "channel_id": SlackID.channel(channel),
            "channel_name": channel.peer == nil ? channel.name : "directmessage",
            "team_domain": "magpie", "is_enterprise_install": "false",
            "trigger_id": Self.id(of: delivery.event), "response_url": url,
        ]
    }

    private func fields(of event: BotEvent) -> Fields {
        let (id, channel) = (event.channel.id, SlackID.channel(event.channel))
        let ts = SlackID.timestamp(MessageStamp(seq: event.position.seq, atMs: event.atMs))
        let place: Fields = ["channel": channel, "event_ts": ts]
        let inChat = place.with([
            "type": "message", "channel_type": event.channel.peer == nil ? "channel" : "im",
            "ts": ts,
        ])
        switch event.body {
        case .message(let message), .command(_, let message):
            let isShare = !message.message.content.media.isEmpty
            return inChat.with(objects.message(message, in: id))
                .with(["subtype": isShare ? "file_share" : nil])
        case .mention(let message):
            return place.with(objects.message(message, in: id)).with(["type": "app_mention"])
        case .changed(let message):
            return inChat.with([
                "subtype": "message_changed", "hidden": true,
                "message": objects.message(message, in: id),
                "previous_message": previous(message.stamp, by: message.author.id, message.root),
            ])
        case .erased(let stamp, let author, let root):
            return inChat.with([
                "subtype": "message_deleted", "hidden": true,
                "deleted_ts": SlackID.timestamp(stamp),
                "previous_message": previous(stamp, by: author, root),
            ])
        case .reaction(let emoji, let isRemoved, let stamp, let author):
            let item: Fields = [
                "type": "message", "channel": channel, "ts": SlackID.timestamp(stamp),
            ]
            return [
                "type": isRemoved ? "reaction_removed" : "reaction_added",
                "user": SlackID.user(event.from), "reaction": SlackObjects.name(of: emoji),
                "item": item, "item_user": SlackID.user(author), "event_ts": ts,
            ]
        case .joined(let user):
            let isInvited = event.from != user && event.from != .server
            return place.with(membership("member_joined_channel", of: user))
                .with(["inviter": isInvited ? SlackID.user(event.from) : nil])
        case .left(let user): return place.with(membership("member_left_channel", of: user))
        }
    }

    /// A message before its change. It has no text, since the server keeps none that is replaced.
    private func previous(_ stamp: MessageStamp, by author: UserID, _ root: MessageStamp?) -> Fields
    {
        [
            "type": "message", "user": SlackID.user(author), "text": "",
            "ts": SlackID.timestamp(stamp), "thread_ts": root.map(SlackID.timestamp),
        ]
    }

    private func membership(_ type: String, of user: UserID) -> Fields {
        ["type": type, "user": SlackID.user(user), "channel_type": "C", "team": SlackID.team]
    }
}
