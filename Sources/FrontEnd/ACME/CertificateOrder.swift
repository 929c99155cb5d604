import NIOHTTP1
import Outbound
import Platform
import Secrets

/// The way from names to a certificate (RFC 8555 §7.4).
///
/// The nodes of a cluster share an account, and Let's Encrypt answers all who order the same names
/// with the same open order. So another node may take any step first. The certificate is for the
/// key of the node that finalizes the order, and the others order anew.
struct CertificateOrder {
    /// The authority has five minutes for each step, however often it wants to be asked.
    private static let patienceNs: UInt64 = 300_000_000_000
    private static let pauseMax: Int64 = 15
    /// Each order that is lost has served another node.
    private static let ordersMax = 8

    private let names: [String]
    private var authority: Authority
    private let surroundings: Surroundings

    private struct NewOrder: Encodable {
        let identifiers: [Identifier]
    }

    private struct Finalization: Encodable {
        let csr: String
    }

    /// An empty object: the server is ready to be looked at.
    private struct Ready: Encodable {}

    init(for names: [String], from authority: Authority, _ surroundings: Surroundings) {
        self.names = names
        self.authority = authority
        self.surroundings = surroundings
    }

    /// Orders, proves, and fetches: the chain and the private key, both PEM.
    mutating func run() async throws -> (chain: String, key: String) {
        for _ in 0..<Self.ordersMax {
            if let issued = try await order() { return issued }
            // Nodes that have lost together should not meet again.
            try await surroundings.wait(1 + Int64(surroundings.random.word() % 4))
        }
        throw ACMEError(
            "the authority says \(Self.ordersMax) times that an order is finalized already: check "
                + "which other servers order these names with this cluster's key")
    }

    /// Nil if another node has finalized the order.
    private mutating func order() async throws -> (chain: String, key: String)? {
        let placed = try await authority.post(
            NewOrder(identifiers: names.map { Identifier(value: $0) }),
            to: authority.directory.newOrder)
        guard let url = placed.headers.first(name: "Location") else {
            throw ACMEError("the authority at \(placed.url.forPeople) names no order")
        }
        let order = try placed.decoded(as: Order.self)
        guard order.authorizations.count <= DomainNames.countMax else {
            throw ACMEError("the authority wants \(order.authorizations.count) proofs")
        }
        for authorization in order.authorizations { try await prove(authorization) }
        let ready = try await settle(url) { $0.status != .pending }
        guard ready.status == .ready else { return nil }

        let request = try CertificateRequest(names: names)
        do {
            _ = try await authority.post(
                Finalization(csr: Base64URL.encode(request.der)), to: ready.finalize)
        } catch let error as ACMEError where error.problem?.isOrderNotReady == true {
            return nil
        }
        let done = try await settle(url) { $0.status == .valid }
        guard let certificate = done.certificate else {
            throw ACMEError("the authority's order \(url.forPeople) has no certificate")
        }
        let chain = String(decoding: try await authority.read(certificate).body, as: UTF8.self)
        return (chain, request.key)
    }

    /// Shows that this server is the one that a name points to.
    private mutating func prove(_ url: String) async throws {
        let authorization = try await authority.read(url).decoded(as: Authorization.self)
        guard authorization.status == .pending else { return try check(authorization) }
        guard let challenge = authorization.challenges.first(where: { $0.type == "http-01" }) else {
            throw ACMEError(
                "the authority takes no proof over HTTP for \(authorization.identifier.shown): use "
                    + "another name, or give a certificate as files")
        }
        do {
            _ = try await authority.post(Ready(), to: challenge.url)
        } catch let error as ACMEError where error.problem != nil && error.retryAfter == nil {
            // An authority may refuse a challenge that another node has begun.
            let now = try await authority.read(url).decoded(as: Authorization.self)
            let isBegun = now.challenges.contains { $0.status == "processing" }
            guard isBegun || now.status != .pending else { throw error }
        }
        try check(try await look(url, as: Authorization.self) { $0.status != .pending })
    }

    private func check(_ authorization: Authorization) throws(ACMEError) {
        guard authorization.status != .valid else { return }
        let problem =
            authorization.challenges.lazy.compactMap(\.error).first
            ?? Problem(detail: "the proof is \(authorization.status)")
        let name = names.count > 1 ? "\(authorization.identifier.shown): " : ""
        throw ACMEError(name + problem.line)
    }

    /// The order, once it is as wanted; one that has failed says why.
    private mutating func settle(
        _ url: String, until isSettled: (Order) -> Bool
    ) async throws -> Order {
        let order = try await look(url, as: Order.self) { $0.status == .invalid || isSettled($0) }
        guard order.status != .invalid else {
            throw ACMEError((order.error ?? Problem(detail: "the order is invalid")).line)
        }
        return order
    }

    /// Reads a resource until it is settled, at the pace that the authority sets.
    private mutating func look<Resource: Decodable>(
        _ url: String, as type: Resource.Type, until isSettled: (Resource) -> Bool
    ) async throws -> Resource {
        let deadline = surroundings.clock.monotonicNanoseconds() + Self.patienceNs
        for round in Int64(1)... {
            let answer = try await authority.read(url)
            let resource = try answer.decoded(as: type)
            if isSettled(resource) { return resource }
            if surroundings.clock.monotonicNanoseconds() >= deadline { break }
            let pause = authority.retryAfter(answer) ?? round
            try await surroundings.wait(min(max(pause, 1), Self.pauseMax))
        }
        throw ACMEError("the authority does not come to an end with \(url.forPeople)")
    }
}
