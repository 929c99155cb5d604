import Bytes
import ChatModel
import ChatText
import Encodings
package import Logging
import NIOCore
import NIOHTTP1
package import Outbound
import Platform
import Secrets
package import Session
import Synchronization

/// Posts events and slash commands to the URLs of bots, signed as Slack signs them.
package final class EventPoster: BotPoster {
    private static let answerBytesMax = 64 << 10

    private let service: SlackService
    private let rule: AddressRule
    private let connections: GuardedConnections
    private let baseURL: @Sendable () -> String
    private let logger: Logger
    private let logged = Mutex<(minute: UInt64, lines: Set<[String]>)>((0, []))

    /// - Parameters:
    ///   - allowedHosts: bots that need not be public, nor speak HTTPS.
    ///   - baseURL: where bots reach this node, to answer commands and to load files.
    package init(
        _ service: SlackService, allowedHosts: [HostAndPort],
        baseURL: @escaping @Sendable () -> String, logger: Logger
    ) {
        self.service = service
        self.baseURL = baseURL
        self.logger = logger
        rule = AddressRule(allowed: allowedHosts)
        connections = GuardedConnections(rule: rule, authorities: [])
    }

    /// The addresses of a name are checked at each connection.
    package func objection(to url: String) -> String? {
        guard url.utf8.count <= BotSettings.urlBytesMax, let address = WebAddress(url) else {
            return "must be an https URL of at most \(BotSettings.urlBytesMax) bytes, in ASCII, "
                + "without a user name or a fragment"
        }
        return rule.objection(to: address).map {
            "\($0), unless the setting botHosts (--bot-host) names \(address.authority)"
        }
    }

    /// Tries once, for ten seconds at most.
    package func post(
        _ delivery: BotDelivery?, to endpoint: BotEndpoint,
        done: @escaping @Sendable (BotOutcome) -> Void
    ) {
        guard let address = WebAddress(endpoint.url), rule.objection(to: address) == nil else {
            // Another node, or this one after a restart, may allow it.
            return done(failure("has a URL that botHosts does not allow on this node", endpoint))
        }
        let (type, body) = request(delivery)
        let bytesMax = delivery?.permit == nil ? 0 : Self.answerBytesMax
        let posted = connections.post(
            body, to: address, headers: headers(type, body, endpoint), answerBytesMax: bytesMax)
        let loop = posted.eventLoop
        posted.whenComplete { [self] result in
            switch result {
            case .failure(let error): done(failure(GuardedConnections.words(error), endpoint))
            case .success(let reply):
                let status = reply.head.status.code
                if status == 408 || status == 429 || status >= 500 {
                    return done(failure("answered \(status)", endpoint))
                }
                guard status / 100 == 2 else {
                    // Bolt says 404 of each event that no listener wants.
                    if status != 404 { log("answered \(status)", endpoint) }
                    return done(.refused("answered \(status)"))
                }
                if let permit = delivery?.permit, !reply.body.isEmpty {
                    service.composer.acknowledge(permit, with: JSON(answer: reply.body), on: loop)
                }
                done(.taken)
            }
        }
    }

    private func request(_ delivery: BotDelivery?) -> (type: String, body: [UInt8]) {
        guard let delivery else {
            let challenge = Hex.encode(service.random.bytes(16))
            let test: Fields = ["type": "url_verification", "token": "", "challenge": challenge]
            return ("application/json", test.json)
        }
        let writer = EventWriter(links: service.node.sockets.links, baseURL: baseURL())
        let payload = writer.payload(delivery)
        guard delivery.permit != nil else { return ("application/json", payload.json) }
        let form = payload.texts.map {
            "\($0.name)=\(PercentEncoding.encode($0.value, keeping: ""))"
        }
        return ("application/x-www-form-urlencoded", Array(form.joined(separator: "&").utf8))
    }

    private func headers(_ type: String, _ body: [UInt8], _ endpoint: BotEndpoint) -> HTTPHeaders {
        let seconds = service.composer.clock.wallMilliseconds() / 1_000
        let signature = HMAC.sha256(
            key: Array(endpoint.signingSecret.utf8), Array("v0:\(seconds):".utf8) + body)
        return [
            "Content-Type": type, "User-Agent": "Magpie/\(Release.version)",
            "X-Slack-Request-Timestamp": "\(seconds)",
            "X-Slack-Signature": "v0=" + Hex.encode(signature),
        ]
    }

    private func failure(_ words: String, _ endpoint: BotEndpoint) -> BotOutcome {
        log(words, endpoint)
        return .unavailable(words)
    }

    /// Logs each cause once a minute, without the URL, which may hold a secret.
    private func log(_ words: String, _ endpoint: BotEndpoint) {
        let minute = service.composer.clock.monotonicNanoseconds() / 60_000_000_000
        let isNews = logged.withLock { logged in
            if logged.minute != minute { logged = (minute, []) }
            return logged.lines.insert([endpoint.name, words]).inserted
        }
        if isNews { logger.warning("a bot \(words)", metadata: ["bot": "\(endpoint.name)"]) }
    }
}
