import Bytes
import ChatModel
import Encodings
import WireProtocol

/// A request in HTTP. The routes below `/admin` read it back.
extension AdminRequest {
    /// A method, a path with its query, and perhaps a body.
    package typealias Call = (method: String, path: String, body: [UInt8]?)

    /// What a client sends to make this request.
    package var call: Call {
        switch self {
        case .server: Self.call("GET", "server")
        case .nodes: Self.call("GET", "nodes")
        case .shards: Self.call("GET", "shards")
        case .relays: Self.call("GET", "relays")
        case .load: Self.call("GET", "load")
        case .hot: Self.call("GET", "hot")
        case .media: Self.call("GET", "media")
        case .verifyMedia: Self.call("POST", "media/verify")
        case .transfer(let shard, let node):
            Self.call("POST", "transfer", ["shard": "\(shard)", "node": "\(node)"])
        case .addNode(let number, let peer, let url, let site):
            Self.call("POST", node: number, site, peer: peer, url: url)
        case .replaceNode(let number, let peer, let url, let site):
            Self.call("PUT", node: number, site, peer: peer, url: url)
        case .split(let shard, let slot):
            Self.call("POST", "split", ["shard": "\(shard)", "slot": slot?.description])
        case .labelNode(let number, let site): Self.call("PATCH", node: number, site)
        case .placement(let change): Self.call(for: change)
        case .plan(let node): Self.call("GET", "plan", ["withoutNode": node?.description])
        case .removeNode(let number): Self.call("DELETE", "nodes", ["node": "\(number)"])
        case .joining(.state): Self.call("GET", "node-invites")
        case .joining(.listen(let peer, let url)):
            Self.call("PUT", "peer-port", ["peer": peer, "url": url])
        case .joining(.invite(let lifeMs, let node)):
            Self.call(
                "POST", "node-invites",
                ["lifeMs": "\(lifeMs)", "replace": node?.description])
        case .joining(.revoke(let name)): Self.call("DELETE", "node-invites", ["name": name])
        case .newKey: Self.call("POST", "key")
        case .inventory(let request): Self.call(for: request)
        case .searchFiles(let text): Self.call("POST", "erasure/search", body: Array(text.utf8))
        case .startBackup: Self.call("POST", "backups")
        case .flush: Self.call("POST", "flush")
        case .purge: Self.call("POST", "erasure/purge")
        case .deleteCopy(let name, let node):
            Self.call("DELETE", "copies", ["name": name, "node": node?.description])
        case .retention(.forecast(let policy, let conversation, let cursor)):
            Self.call(
                "POST", "retention/forecast",
                ["conversation": conversation?.description, "cursor": cursor],
                body: HTTPBodyEncoder.retentionPolicy(policy))
        case .retention(.set(let policy, let delayMs)):
            Self.call(
                "PUT", "retention", ["delayMs": "\(delayMs)"],
                body: HTTPBodyEncoder.retentionPolicy(policy))
        case .addUser(let name, let displayName):
            Self.call("POST", "users", ["name": name, "displayName": displayName])
        case .people(let request): Self.call(for: request)
        case .programs(let request): Self.call(for: request)
        }
    }

    private static func call(
        _ method: String, node: UInt16, _ site: SiteChange, peer: String? = nil, url: String? = nil
    ) -> Call {
        call(
            method, "nodes",
            [
                "node": "\(node)", "peer": peer, "url": url, "region": site.region,
                "zone": site.zone, "standby": site.isStandby?.description,
            ])
    }

    private static func call(for change: PlacementChange) -> Call {
        call(
            "PATCH", "placement",
            [
                "survive": change.survive?.rawValue, "leaderRegion": change.leaderRegion,
                "roundTripMs": change.roundTripMs?.description,
                "gainPercent": change.gainPercent?.description,
                "sustainMs": change.sustainMs?.description,
                "cooldownMs": change.cooldownMs?.description,
                "warmupMs": change.warmupMs?.description, "paused": change.isPaused?.description,
                "shardBytes": change.shardBytes?.description,
                "spreadsFiles": change.spreadsFiles?.description,
                "hasLearners": change.hasLearners?.description,
                "busyPercent": change.busyPercent?.description,
                "moveBytesPerSecond": change.moveBytesPerSecond?.description,
                "replaceAfterMs": change.replaceAfterMs?.description,
                "unpin": change.unpins ? "true" : nil,
            ])
    }

    private static func call(for request: InventoryRequest) -> Call {
        switch request {
        case .conversations(let name, let listing):
            list(name.map { "\(user($0))/conversations" } ?? "conversations", listing)
        case .conversation(let id): call("GET", "conversations/\(id)")
        case .members(let id, let listing): list("conversations/\(id)/members", listing)
        case .secrets(let name): call("GET", "\(user(name))/secrets")
        case .deletion(let name, let erasesMessages, let cursor):
            call(
                "GET", "\(user(name))/deletion",
                ["eraseMessages": "\(erasesMessages)", "cursor": cursor])
        }
    }

    private static func call(for request: OperatorRequest) -> Call {
        switch request {
        case .accounts(let listing): list("users", listing)
        case .account(let name): call("GET", user(name))
        case .change(let name, let change): call(for: change, of: name)
        case .resetPassword(let name): call("POST", "\(user(name))/reset-password")
        case .removeSecondFactor(let name): call("POST", "\(user(name))/remove-second-factor")
        case .handOver(let name): call("POST", "\(user(name))/invite")
        case .invite(let terms) where terms.isFirstAccount: call("POST", "first-account")
        case .invite(let terms): call("POST", "invites", body: HTTPBodyEncoder.terms(terms))
        case .invitations(let listing): list("invites", listing)
        case .revoke(let code): call("DELETE", "invites/\(code)")
        case .reports(let listing): list("reports", listing)
        case .closeReport(let id): call("DELETE", "reports/\(id)")
        case .report(let id): call("GET", "reports/\(id)")
        case .eraseReported(let id): call("DELETE", "reports/\(id)/message")
        case .nameOwner(let group, let name):
            call(
                "PUT", "conversations/\(group)/owners/\(PercentEncoding.encode(name, keeping: ""))")
        case .invitation(let code): call("GET", "invites/\(code)")
        case .settings([]): call("GET", "settings")
        case .settings(let changes):
            call("PATCH", "settings", body: HTTPBodyEncoder.serverChanges(changes))
        case .retention: call("GET", "retention")
        case .exempt(let conversation, let isOn):
            call(isOn ? "PUT" : "DELETE", "retention/exempt/\(conversation)")
        }
    }

    private static func call(for request: ProgramRequest) -> Call {
        func bot(_ name: String) -> String { "bots/" + PercentEncoding.encode(name, keeping: "") }
        let body = HTTPBodyEncoder.programs(request)
        return switch request {
        case .addWebhook: call("POST", "webhooks", body: body)
        case .webhooks(_, let listing): list("webhooks", listing)
        case .webhook(let id): call("GET", "webhooks/\(id)")
        case .revokeWebhook(let id, _): call("DELETE", "webhooks/\(id)")
        case .addBot: call("POST", "bots", body: body)
        case .bots(let listing): list("bots", listing)
        case .bot(let name): call("GET", bot(name))
        case .changeBot(let name, _): call("PATCH", bot(name), body: body)
        case .renewToken(let name): call("POST", bot(name) + "/new-token")
        case .testBot(let name): call("POST", bot(name) + "/test")
        }
    }

    private static func call(for change: AccountChange, of name: String) -> Call {
        let plain = change.dismissal?.change() ?? change
        let keeps = plain == change ? nil : "true"
        guard case .delete(let erases) = plain else {
            return call("POST", "\(user(name))/\(action(plain))", ["keepIntegrations": keeps])
        }
        return call(
            "DELETE", user(name), ["eraseMessages": "\(erases)", "keepIntegrations": keeps])
    }

    private static func action(_ change: AccountChange) -> String {
        switch change {
        case .signOut: "sign-out"
        case .setDisabled(let isOn): isOn ? "disable" : "enable"
        case .setOperator(let isOn): isOn ? "make-admin" : "remove-admin"
        case .setRestricted(let isOn): isOn ? "restrict" : "unrestrict"
        default: preconditionFailure("operators have no route for this change of an account")
        }
    }

    /// Dots are encoded too, since proxies resolve `..` in a path.
    private static func user(_ name: String) -> String {
        "users/" + PercentEncoding.encode(name, keeping: "")
    }

    private static func list(_ path: String, _ listing: Listing) -> Call {
        call(
            "GET", path,
            ["limit": "\(listing.limit)", "query": listing.query, "cursor": listing.cursor])
    }

    private static func call(
        _ method: String, _ path: String, _ query: KeyValuePairs<String, String?> = [:],
        body: [UInt8]? = nil
    ) -> Call {
        let fields = query.compactMap { name, value in
            value.map { "\(name)=\(PercentEncoding.encode($0))" }
        }
        let suffix = fields.isEmpty ? "" : "?" + fields.joined(separator: "&")
        return (method, "/admin/" + path + suffix, body)
    }
}
