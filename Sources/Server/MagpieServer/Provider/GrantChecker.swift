import ChatModel
import Logging
import NIOCore
import NodeFeatures
import Outbound
import Platform

/// Asks the provider whether accounts are still open, by using their refresh tokens, and signs out
/// those that are not. Each node checks the accounts of the shards that it leads, and those of all
/// shards while another node lacks its provider.
struct GrantChecker: Sendable {
    /// What the provider says about an account whose refresh token it has taken.
    private enum Finding {
        case open(isDescribed: Bool)
        /// The person lacks what `oidcRequire` asks for.
        case unfit(shortfall: String)
        /// Userinfo has left the person out.
        case bare
    }

    private enum Verdict {
        case keep(Standing, forMs: Milliseconds)
        case signOut(reason: String)
    }

    /// What the checks that begin together share.
    private struct Round {
        let startMs: Milliseconds
        let others: Standing.Sample
    }

    /// Checks at a time: enough for 10,000 accounts in 15 minutes if each takes two seconds.
    static let width = 32
    /// Longer than the requests of a check. If this node dies, the next leader waits so long.
    private static let claimMs: Milliseconds = 120_000
    private static let retryMsMax: Milliseconds = 300_000

    /// Nil if the server has no provider.
    let client: ProviderClient?
    let checkMs: Milliseconds
    let accounts: ProviderAccounts
    let peers: @Sendable () -> ProviderPeers
    let clock: any Clock
    let group: any EventLoopGroup
    let trouble: ProviderTrouble
    let logger: Logger

    /// Until the task is cancelled; checks that have begun are finished.
    func run() async {
        while !Task.isCancelled {
            let (peers, mark) = (peers(), client?.mark)
            let found = try? await group.call {
                accounts.dueGrants(everywhere: mark.map(peers.lack) ?? false, answer: $0)
            }
            let due = (found ?? []).filter {
                let token = Standing(stored: $0.grant.token).token
                return mark.map { token.hasPrefix($0) } == true || !peers.mayUse(token)
            }
            if await check(due) { continue }
            try? await group.pause(.milliseconds(Int64(min(checkMs / 4, 15_000))))
        }
    }

    /// Whether any was checked: more may be due behind them.
    private func check(_ due: [(user: UserID, grant: Grant)]) async -> Bool {
        guard !due.isEmpty, let round = try? await beginRound() else { return false }
        return await withTaskGroup(of: Bool.self) { checks in
            var hasChecked = false
            for (index, (user, grant)) in due.enumerated() {
                if index >= Self.width, await checks.next() == true { hasChecked = true }
                _ = checks.addTaskUnlessCancelled { await check(grant, of: user, in: round) }
            }
            return await checks.reduce(hasChecked) { $0 || $1 }
        }
    }

    /// The grants that are due last have passed last, or are being checked. Those whose check has
    /// failed are due sooner, and need a look of their own.
    private func beginRound() async throws(ServiceError) -> Round {
        let startMs = clock.wallMilliseconds()
        var latest: [(user: UserID, grant: Grant)] = []
        for aheadMs in Set([max(checkMs, Self.retryMsMax), Self.retryMsMax]) {
            latest += try await group.call {
                accounts.latestGrants(before: startMs + aheadMs, answer: $0)
            }
        }
        let standings = latest.map { ($0.user, Standing(stored: $0.grant.token)) }
        return Round(startMs: startMs, others: Standing.Sample(standings))
    }

    /// A provider may replace the token at each use, and losing the new one signs the person out.
    /// So the claim first proves that writes work, a stop does not cancel the request, and the
    /// write after it is repeated.
    private func check(_ due: Grant, of user: UserID, in round: Round) async -> Bool {
        let untilMs = clock.wallMilliseconds() + Self.claimMs
        let claimed = try? await group.call {
            accounts.claim(due, of: user, untilMs: untilMs, answer: $0)
        }
        guard let claimed else { return false }
        let standing = Standing(stored: claimed.token)
        let verdict = await Task { await self.verdict(on: standing, of: user, in: round) }.value
        var next: Grant?
        if case .keep(let standing, let forMs) = verdict {
            next = Grant(
                token: standing.stored,
                dueMs: clock.wallMilliseconds() + forMs)
        }
        do {
            try await group.call(tries: 120) {
                accounts.renew(
                    claimed, of: user, by: next, isRoutine: standing.token.isEmpty, answer: $0)
            }
            if case .signOut(let reason) = verdict {
                let what = "signed out by the provider"
                logger.notice(
                    "\(what)",
                    metadata: ["audit": "\(what)", "user": "\(user)", "reason": "\(reason)"])
            }
        } catch {
            logger.warning(
                "the provider's answer was not stored; its user may have to sign in again",
                metadata: ["user": "\(user)", "error": "\(error.detail)"])
        }
        return true
    }

    private func verdict(on stored: Standing, of user: UserID, in round: Round) async -> Verdict {
        if stored.token.isEmpty { return .signOut(reason: "the provider gave no refresh token") }
        guard let client, stored.token.hasPrefix(client.mark) else {
            return .signOut(reason: "this node has no or another oidcIssuer or oidcClientId")
        }
        var standing = stored
        let cause: String
        do {
            switch try await finding(of: client, renewing: &standing) {
            case .open(let isDescribed):
                standing.pass(atMs: round.startMs, isDescribed: isDescribed)
                trouble.clear()
                return .keep(standing, forMs: checkMs)
            case .unfit(let shortfall):
                return .signOut(reason: "the account has no claim of oidcRequire: \(shortfall)")
            case .bare:
                standing.add(.bare, about: user, among: round.others, atMs: round.startMs)
                cause =
                    "userinfo no longer describes the person; the account is deleted, or the "
                    + "provider cannot reach its directory"
            }
        } catch {
            switch error {
            case .rejected(let words): return .signOut(reason: words)
            case .refused(let words):
                standing.add(.refused, about: user, among: round.others, atMs: round.startMs)
                cause = words
            case .failed(let words):
                standing.add(.failed, about: user, among: round.others, atMs: round.startMs)
                cause = words
            case .fault(let words): cause = words
            }
        }
        if standing.isLost { return .signOut(reason: "too many checks have failed: \(cause)") }
        trouble.note("accounts stay signed in unchecked: \(cause)")
        return .keep(standing, forMs: min(checkMs, Self.retryMsMax))
    }

    /// Asks the provider. A new refresh token gets into `standing` even if a later step throws.
    private func finding(
        of client: ProviderClient, renewing standing: inout Standing
    ) async throws(ProviderError) -> Finding {
        let tokens = try await client.tokens(for: [
            "grant_type": "refresh_token",
            "refresh_token": String(standing.token.trimmingPrefix(client.mark)),
        ])
        if let new = tokens.refresh, !new.isEmpty { standing.token = client.mark + new }
        let claims = try await client.claims(in: tokens)
        let required = peers().required(beside: client.settings.required, at: client.mark)
        // A refresh alone proves too little: Authelia looks the person up only for userinfo.
        var more = Claims()
        do {
            more = try await client.userInfo(tokens, about: claims)
        } catch {
            if standing.isDescribed || !claims.meet(required) { throw error }
        }
        let isAllowed = claims.meet(required) || more.meet(required)
        if !more.describePerson,
            standing.isDescribed || !(isAllowed || claims.describePerson)
        {
            return .bare
        }
        if isAllowed { return .open(isDescribed: more.describePerson) }
        // A lost claim looks the same, so the person cannot stay.
        if tokens.id == nil {
            trouble.note(
                "somebody was signed out because a refresh gave no ID token and userinfo "
                    + "no claim of oidcRequire; let the provider put that claim in userinfo")
        }
        return .unfit(shortfall: claims.shortfall(of: required, beside: more))
    }
}
