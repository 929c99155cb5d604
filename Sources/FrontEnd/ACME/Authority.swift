import Foundation
import NIOCore
import NIOHTTP1
import Outbound

/// A conversation with an authority: requests that are signed, each with a fresh nonce
/// (RFC 8555 §6). Whatever the authority answers, every call ends within minutes.
struct Authority {
    /// What came back.
    struct Answer {
        let url: String
        let status: Int
        let headers: HTTPHeaders
        let body: [UInt8]

        func decoded<Value: Decodable>(as type: Value.Type) throws(ACMEError) -> Value {
            do {
                return try JSONDecoder().decode(type, from: Data(body))
            } catch {
                throw ACMEError(
                    "the authority's answer from \(url.forPeople) makes no sense: expected "
                        + "\(type) as JSON; check the address of its directory")
            }
        }

        var problem: Problem {
            (try? JSONDecoder().decode(Problem.self, from: Data(body)))
                ?? Problem(detail: "HTTP status \(status)")
        }
    }

    private static let answerBytesMax = 1 << 20
    private static let nonceTriesMax = 6

    private let client: OutboundClient
    private let key: AccountKey
    private let now: @Sendable () -> Int64
    /// `https://`, or `http://` for a directory on this machine.
    private let scheme: String
    private(set) var directory = Directory(newNonce: "", newAccount: "", newOrder: "")
    /// The account's URL, once the authority has told it.
    private var account: String?
    private var nonce: String?

    /// Reads the directory and signs in; an account that does not exist is made.
    init(
        directory url: String, email: String?, key: AccountKey, client: OutboundClient,
        now: @escaping @Sendable () -> Int64
    ) async throws {
        self.client = client
        self.key = key
        self.now = now
        scheme = url.hasPrefix("http://") ? "http://" : "https://"
        let answer = try await send(.GET, url)
        guard answer.status == 200 else { throw refusal(answer) }
        directory = try answer.decoded(as: Directory.self)
        if directory.meta?.externalAccountRequired == true {
            throw ACMEError(
                Problem(type: "externalAccountRequired", detail: "external account required").line)
        }
        try await signIn(email: email)
    }

    private struct NewAccount: Encodable {
        let termsOfServiceAgreed = true
        let contact: [String]?
    }

    private mutating func signIn(email: String?) async throws {
        let answer = try await post(
            NewAccount(contact: email.map { ["mailto:\($0)"] }), to: directory.newAccount)
        guard let location = answer.headers.first(name: "Location") else {
            throw ACMEError("the authority at \(answer.url.forPeople) names no account")
        }
        account = location
    }

    /// Sends a value as JSON.
    mutating func post(_ value: some Encodable, to url: String) async throws -> Answer {
        try await post([UInt8](JSONEncoder().encode(value)), to: url)
    }

    /// Reads a resource, which is a signed request too (RFC 8555 §6.3).
    mutating func read(_ url: String) async throws -> Answer { try await post([], to: url) }

    private mutating func post(_ payload: [UInt8], to url: String) async throws -> Answer {
        // An authority may forget nonces at any time, and gives a new one with its refusal.
        for _ in 0..<Self.nonceTriesMax {
            let fresh = try await takeNonce()
            let body = try key.sign(payload, for: url, nonce: fresh, account: account)
            let answer = try await send(.POST, url, body)
            nonce = answer.headers.first(name: "Replay-Nonce")
            if (200..<300).contains(answer.status) { return answer }
            if !answer.problem.isBadNonce { throw refusal(answer) }
        }
        throw ACMEError("the authority at \(url.forPeople) takes none of its own nonces")
    }

    private mutating func takeNonce() async throws -> String {
        if let nonce {
            self.nonce = nil
            return nonce
        }
        let answer = try await send(.HEAD, directory.newNonce)
        guard let fresh = answer.headers.first(name: "Replay-Nonce") else {
            throw ACMEError("the authority at \(answer.url.forPeople) gives no nonce")
        }
        return fresh
    }

    private func refusal(_ answer: Answer) -> ACMEError {
        ACMEError(answer.problem.line, retryAfter: retryAfter(answer), problem: answer.problem)
    }

    /// Seconds after which the authority wants to be asked again.
    func retryAfter(_ answer: Answer) -> Int64? {
        answer.headers.first(name: "Retry-After").flatMap { RetryAfter.seconds($0, now: now()) }
    }

    private func send(
        _ method: HTTPMethod, _ url: String, _ body: [UInt8]? = nil
    ) async throws -> Answer {
        guard url.hasPrefix(scheme) else {
            throw ACMEError("the authority names \"\(url.forPeople)\": expected \(scheme)…")
        }
        do {
            let (status, headers, bytes) = try await client.ask(
                method, url, headers: body == nil ? [:] : ["Content-Type": "application/jose+json"],
                body: body, within: .seconds(30), bytesMax: Self.answerBytesMax)
            return Answer(url: url, status: status, headers: headers, body: bytes)
        } catch {
            let reason = "\(error)".forPeople
            throw ACMEError(
                "asking \(url.forPeople) failed (\(reason)): this server must reach the authority "
                    + "over HTTPS, and trust its certificate")
        }
    }
}
