import ChatModel
import Foundation
import NIOCore
import NodeCore
import NodeFeatures
import Platform
import Secrets
import WireProtocol

/// The authorization code flow with PKCE, without cookies and without memory.
///
/// The page keeps the PKCE verifier, and the provider's code is redeemed only in the last step,
/// when the page shows it. So a code is worthless in any other browser, and the provider sees to it
/// that it works once.
struct SignInFlow: Sendable {
    private static let codeBytesMax = 4_096
    /// A sign-in that cannot be checked lasts as long as four checks, and at most this.
    private static let uncheckedMinutes: Milliseconds = 55
    private static let noToken =
        "the provider gives no refresh token, so a sign-in lasts at most \(uncheckedMinutes) "
        + "minutes; allow this client offline access (oidcScopes), or give Google both "
        + "access_type=offline and prompt=consent (oidcParameters)"
    private static let foreign = ServiceError(
        .unauthenticated, "this sign-in took too long or began in another browser: start again")

    let client: ProviderClient
    let accounts: ProviderAccounts
    let secrets: ClusterSecrets
    let seams: NodeSeams
    let group: any EventLoopGroup
    let limits: RedemptionLimits
    let trouble: ProviderTrouble

    private var name: String { settings.name }
    private var settings: ProviderSettings { client.settings }
    private var key: [UInt8] { secrets.secret(for: "provider") }
    private var nowMs: Milliseconds { seams.clock.wallMilliseconds() }

    /// The URL of the provider's page, which sends the browser back to `callback`.
    func start(challenge: String, callback: String) async throws -> String {
        guard Base64URL.decode(challenge)?.count == SHA256.byteCount else {
            throw ServiceError.invalid("challenge", "expected a SHA-256 in Base64URL")
        }
        guard callback.utf8.count <= SignInState.callbackBytesMax else {
            throw ServiceError(.invalidArgument, "the URL of this server is too long")
        }
        let nonce = Base64URL.encode(seams.random.bytes(16))
        let state = SignInState(challenge: challenge, callback: callback, nonce: nonce)
        do {
            return try await client.page(with: [
                "redirect_uri": callback, "state": state.sealed(key: key, nowMs: nowMs),
                "nonce": nonce, "code_challenge": challenge, "code_challenge_method": "S256",
            ])
        } catch {
            throw refusal(error)
        }
    }

    /// The code for our page: the state, a dot, and the provider's code in Base64URL.
    func code(from given: ProviderReturn) throws -> String {
        guard let state = given.state, SignInState.open(state, key: key, nowMs: nowMs) != nil
        else { throw Self.foreign }
        // RFC 9207.
        guard given.issuer ?? settings.issuer == settings.issuer else {
            throw ServiceError(.unauthenticated, "another provider has answered: start again")
        }
        guard let code = given.code else {
            // Anybody can write this parameter, so it gets no room for a message.
            let error = (given.error ?? "").prefix { $0.isASCII && $0.isLetter || $0 == "_" }
            throw ServiceError(
                .permissionDenied,
                "\(name) did not sign you in (\(error.prefix(40))): try again or ask the operator")
        }
        return state + "." + Base64URL.encode(Array(code.utf8))
    }

    /// Signs in whoever the code in a JSON body stands for. `network` is the asker's, or empty.
    func signIn(body bytes: [UInt8], network: String) async throws -> SignedIn {
        guard let body = try? JSONDecoder().decode(ProviderSession.self, from: Data(bytes)),
            (43...128).contains(body.verifier.utf8.count)
        else {
            throw ServiceError.invalid(
                "body", "expected JSON with code and a verifier of 43 to 128 bytes")
        }
        let parts = body.code.split(separator: ".", maxSplits: 1).map(String.init)
        guard parts.count == 2, let state = SignInState.open(parts[0], key: key, nowMs: nowMs),
            state.challenge == Base64URL.encode(SHA256.hash(Array(body.verifier.utf8))),
            let code = Base64URL.decode(parts[1]), code.count <= Self.codeBytesMax
        else { throw Self.foreign }
        try limits.take(network, nowMs: nowMs)
        do {
            let tokens = try await client.tokens(for: [
                "grant_type": "authorization_code", "code": String(decoding: code, as: UTF8.self),
                "redirect_uri": state.callback, "code_verifier": body.verifier,
            ])
            let person = try await person(of: tokens, state, device: body.device ?? "")
            limits.forgive(network)
            // The code is spent, so the page could not try again.
            let mark = client.mark
            let (session, hasToken) = try await group.call(tries: 4) {
                accounts.signIn(
                    vouched: person,
                    isUsable: { Standing(stored: $0.token).token.hasPrefix(mark) }, answer: $0)
            }
            if hasToken { trouble.clear() } else { trouble.note(Self.noToken) }
            return session
        } catch let error as ProviderError {
            throw refusal(error)
        }
    }

    private func person(
        of tokens: ProviderClient.Tokens, _ state: SignInState, device: String
    ) async throws -> ProviderSignIn {
        let claims = try await client.claims(in: tokens)
        guard let subject = claims["sub"] else {
            throw ProviderError.fault("no ID token names a subject; allow the scope openid")
        }
        guard claims["nonce"] == state.nonce else { throw Self.foreign }
        let isAllowed = claims.meet(settings.required)
        let isComplete = isAllowed && claims.username != nil && claims["name"] != nil
        // The checks need to know whether userinfo describes this person.
        var more = Claims()
        do {
            more = try await client.userInfo(tokens, about: claims)
        } catch {
            if !isComplete { throw error }
        }
        guard isAllowed || more.meet(settings.required) else {
            let shortfall = claims.shortfall(of: settings.required, beside: more)
            trouble.log("oidcRequire keeps somebody out: \(shortfall)")
            throw ServiceError(
                .permissionDenied,
                "your account at \(name) may not use this server: ask the operator for access")
        }
        let shown = claims["name"] ?? more["name"] ?? ""
        return ProviderSignIn(
            subject: "\(settings.issuer) \(subject)",
            username: claims.username ?? more.username ?? shown, displayName: shown,
            deviceName: device, grant: grant(for: tokens, isDescribed: more.describePerson))
    }

    private func grant(for tokens: ProviderClient.Tokens, isDescribed: Bool) -> Grant {
        guard let token = tokens.refresh, !token.isEmpty else {
            let lifeMs = min(4 * settings.checkMs, Self.uncheckedMinutes * 60_000)
            return Grant(token: "", dueMs: nowMs + lifeMs)
        }
        var standing = Standing(token: client.mark + token)
        standing.pass(atMs: nowMs, isDescribed: isDescribed)
        return Grant(
            token: standing.stored, dueMs: nowMs + settings.checkMs)
    }

    private func refusal(_ error: ProviderError) -> ServiceError {
        switch error {
        case .rejected(let words):
            return ServiceError(
                .unauthenticated, "\(name) rejects this sign-in (\(words)): start again")
        case .refused(let words), .failed(let words), .fault(let words):
            trouble.note(words)
            return ServiceError(
                .unavailable,
                "signing in with \(name) does not work now: try later, or ask the operator to "
                    + "read the server's log")
        }
    }
}
