import Bytes
package import ChatModel
package import Logging
import NIOCore
import NIOHTTP1
import NIOSSL
package import Outbound
package import Platform
import Secrets
import Synchronization

/// Sends pushes by RFC 8030, encrypted for the browser and signed for its push service.
package final class WebPushSender: PushSender {
    /// What the operator has set.
    package struct Options: Sendable {
        let allowedHosts: [HostAndPort]
        let contact: String?
        let authorities: [NIOSSLCertificate]

        /// Throws when the file has no certificate.
        ///
        /// - Parameters:
        ///   - allowedHosts: push services that need not be public, nor speak HTTPS.
        ///   - contact: how services reach the operator; nil names the site of each subscription.
        ///   - authorityFile: whom to trust beside the system's authorities, in PEM.
        package init(allowedHosts: [HostAndPort], contact: String?, authorityFile: String?) throws {
            self.allowedHosts = allowedHosts
            self.contact = contact
            authorities = try authorityFile.map(NIOSSLCertificate.fromPEMFile) ?? []
        }
    }

    /// Services whose failures are logged within a minute, each once.
    private static let loggedMax = 16

    private let rule: AddressRule
    private let contact: String?
    private let vapid: VAPID
    private let connections: GuardedConnections
    private let links: any MediaLinks
    private let clock: any Clock
    private let logger: Logger
    private let summaries: PushPayload.Summaries = PushPayload.Summaries()
    private let logged = Mutex<(minute: UInt64, origins: Set<String>)>((0, []))

    /// `secret` gives the VAPID key, and `links` signs the files in messages.
    package init(
        _ options: Options, secret: [UInt8], links: any MediaLinks, clock: any Clock, logger: Logger
    ) {
        rule = AddressRule(allowed: options.allowedHosts)
        contact = options.contact
        vapid = VAPID(secret: secret)
        connections = GuardedConnections(rule: rule, authorities: options.authorities)
        self.links = links
        self.clock = clock
        self.logger = logger
    }

    /// The VAPID key as browsers take it: an uncompressed P-256 point in Base64URL.
    package var publicKey: String { vapid.publicKey }

    /// Refuses a subscription that no push could reach. The addresses of a name are checked at each
    /// push.
    package func check(_ subscription: PushSubscription) throws(ServiceError) {
        guard let endpoint = WebAddress(subscription.endpoint) else {
            throw ServiceError.invalid("endpoint", "must be an https URL")
        }
        if let objection = rule.objection(to: endpoint) {
            throw ServiceError.invalid("endpoint", objection)
        }
        guard P256.isPoint(subscription.publicKey) else {
            throw ServiceError.invalid("keys.p256dh", "is not an uncompressed point on P-256")
        }
        guard subscription.secret.count == PushEncryption.secretBytes else {
            throw ServiceError.invalid("keys.auth", "is not \(PushEncryption.secretBytes) bytes")
        }
        guard WebAddress(subscription.page) != nil,
            subscription.page.utf8.count <= PushSubscription.pageBytesMax
        else {
            throw ServiceError.invalid(
                "page",
                "must be a URL of at most \(PushSubscription.pageBytesMax) bytes, "
                    + "without a fragment")
        }
    }

    /// The origin of its endpoint.
    package func service(of subscription: PushSubscription) -> String {
        WebAddress(subscription.endpoint)?.origin ?? ""
    }

    /// Tries once, for ten seconds at most. If the service finds the push too large, it gets a
    /// short one at once.
    package func send(_ push: Push, done: @escaping @Sendable (PushOutcome) -> Void) {
        guard let endpoint = WebAddress(push.subscription.endpoint),
            rule.objection(to: endpoint) == nil
        else { return done(.refused("the operator no longer allows this push service")) }
        send(push, .full, to: endpoint, done: done)
    }

    private func send(
        _ push: Push, _ form: PushPayload.Form, to endpoint: WebAddress,
        done: @escaping @Sendable (PushOutcome) -> Void
    ) {
        let (body, headers): ([UInt8], HTTPHeaders)
        do {
            (body, headers) = try request(push, form, to: endpoint)
        } catch {
            log("a push could not be encrypted or signed: \(error)", endpoint)
            return done(.refused("the push could not be encrypted or signed"))
        }
        connections.post(body, to: endpoint, headers: headers).whenComplete { [self] result in
            switch result {
            case .success(let reply) where reply.head.status.code == 413 && form == .full:
                send(push, .short, to: endpoint, done: done)
            case .success(let reply): done(outcome(of: reply, from: endpoint))
            case .failure(let error):
                let words = "the push service \(GuardedConnections.words(error))"
                log(words, endpoint)
                done(.unavailable(words))
            }
        }
    }

    /// The request has no `Topic`. FCM makes a collapse key of it, delays such pushes by minutes
    /// once a device has had twenty, and keeps only four keys for a device that is offline.
    private func request(
        _ push: Push, _ form: PushPayload.Form, to endpoint: WebAddress
    ) throws(CertificateError) -> ([UInt8], HTTPHeaders) {
        let subscription = push.subscription
        let payload = PushPayload(push, form, links: links, summaries: summaries)
        let headers: HTTPHeaders = [
            "Authorization": try vapid.header(
                for: endpoint.origin,
                contact: contact ?? WebAddress(subscription.page)?.origin ?? "",
                nowMs: clock.wallMilliseconds()),
            "Content-Encoding": "aes128gcm", "Content-Type": "application/octet-stream",
            "TTL": "\(((push.ringsForMs ?? Push.lifeMs) + 999) / 1_000)", "Urgency": "high",
            "User-Agent": "Magpie/\(Release.version)",
        ]
        let body = try PushEncryption.encrypt(
            payload.bytes, to: subscription.publicKey, secret: subscription.secret)
        return (body, headers)
    }

    private func outcome(of reply: GuardedConnections.Reply, from endpoint: WebAddress)
        -> PushOutcome
    {
        let status = reply.head.status.code
        if status / 100 == 2 { return .taken }
        let answered = "the push service answered \(status)"
        let reason = String(decoding: reply.body, as: UTF8.self).forPeople
        let detail = reason.isEmpty ? answered : "\(answered): \(reason)"
        if status == 404 || status == 410 { return .gone(detail) }
        // Without the body, which may repeat the endpoint.
        log(answered, endpoint)
        let retryAfter = reply.head.headers.first(name: "Retry-After")
        // The service of Windows throttles with 406.
        let isThrottled = status == 429 || status == 406 && retryAfter != nil
        guard isThrottled || status == 408 || status >= 500 else { return .refused(detail) }
        let seconds = retryAfter.flatMap { UInt32($0) }
        return .unavailable(detail, retryAfterMs: seconds.map { Milliseconds($0) * 1_000 })
    }

    private func log(_ words: String, _ endpoint: WebAddress) {
        let minute = clock.monotonicNanoseconds() / 60_000_000_000
        let isNews = logged.withLock { logged in
            if logged.minute != minute { logged = (minute, []) }
            return logged.origins.count < Self.loggedMax
                && logged.origins.insert(endpoint.origin).inserted
        }
        if isNews { logger.warning("\(words)", metadata: ["service": "\(endpoint.origin)"]) }
    }
}
