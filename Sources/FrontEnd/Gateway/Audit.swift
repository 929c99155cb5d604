import ChatModel
import Logging
import Session
import Synchronization
import WireProtocol

/// The log lines that tell an operator who did what, and from where: sign-ins, refusals, changes
/// of accounts, memberships and erasures, and what operators do. Never what people write, never a
/// token or password. Each has `audit` in its metadata.
///
/// Anybody can cause refusals, so only ``refusalsMax`` a minute get a line.
final class Audit: Sendable {
    private struct Refusals {
        var minute: Milliseconds = 0
        var count = 0
    }

    private static let refusalsMax = 100

    private let logger: Logger
    private let clock: @Sendable () -> Milliseconds
    private let refusals = Mutex(Refusals())

    /// `clock` tells milliseconds since 1970.
    init(logger: Logger, clock: @escaping @Sendable () -> Milliseconds) {
        self.logger = logger
        self.clock = clock
    }

    /// One line; `refusal` when it was not done, or when nobody knows whether it was.
    func note(
        _ what: String, by user: String? = nil, from address: String,
        _ details: [String: String] = [:], refusal: ServiceError? = nil
    ) {
        var metadata: Logger.Metadata = details.mapValues { .string($0) }
        if refusal != nil {
            let (isNoted, unnoted) = countRefusal()
            guard isNoted else { return }
            if unnoted > 0 { metadata["refusalsLeftOut"] = "\(unnoted)" }
        }
        metadata["audit"] = "\(what)"
        if let user { metadata["user"] = "\(user)" }
        if !address.isEmpty { metadata["address"] = "\(address)" }
        guard let refusal else { return logger.notice("\(what)", metadata: metadata) }
        let verdict = refusal.code == .noQuorum ? "uncertain" : "refused"
        metadata[verdict] = "\(refusal.code.rawValue)"
        logger.notice("\(verdict): \(what)", metadata: metadata)
    }

    /// Whether a refusal gets a line, and how many before it got none.
    private func countRefusal() -> (isNoted: Bool, unnoted: Int) {
        let minute = clock() / 60_000
        return refusals.withLock { refusals in
            var unnoted = 0
            if refusals.minute != minute {
                unnoted = max(0, refusals.count - Self.refusalsMax)
                refusals = Refusals(minute: minute)
            }
            refusals.count += 1
            return (refusals.count <= Self.refusalsMax, unnoted)
        }
    }

    /// Whether a change is worth a line: not what people write, nor what they have read.
    static func concerns(_ change: ChangeRequest) -> Bool {
        switch change {
        case .changeMember, .createGroup, .setRule, .setRetention: true
        case .message(let message): if case .erase = message.change { true } else { false }
        case .mark, .markPart, .createDirect, .setTitle, .setGroupProfile: false
        }
    }

    /// Notes a change of members or of their rights, or an erasure, and nothing for other changes.
    func note(
        _ change: ChangeRequest, by identity: Identity, from address: String,
        _ result: Result<CommandResult, ServiceError>
    ) {
        guard let line = AuditLine(change, try? result.get()) else { return }
        var refusal: ServiceError?
        switch result {
        case .success(.refused(let error)), .failure(let error): refusal = error
        case .success: break
        }
        note(line.what, by: "\(identity.user)", from: address, line.details, refusal: refusal)
    }
}

extension SessionAnswer {
    /// What became of a change, for ``Audit``.
    var commandResult: Result<CommandResult, ServiceError> {
        switch self {
        case .result(let result): .success(result)
        case .failure(let error): .failure(error)
        default: .success(.done)
        }
    }
}
