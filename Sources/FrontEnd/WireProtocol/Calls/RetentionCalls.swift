package import ChatModel

/// The operator's limits on how long messages and files are kept.
package enum RetentionCalls {
    /// The usual delay is longer than what a leap of the clock adds to inner time.
    package static let usualDelayMs: Milliseconds = 30 * 60_000

    package static let getRetention = Endpoint<Void, ServerRetention>(
        .get, "/admin/retention", .operators, id: "getRetention", takes: .nothing, gives: state)

    /// What the present policy keeps stays until the delay has passed.
    package static let setRetention = Endpoint<(RetentionPolicy, Milliseconds), ServerRetention>(
        .put, "/admin/retention", .operatorToken, id: "setRetention",
        takes: .all(policy, delay), gives: state
    ).audited { policy, delayMs in
        "set retention: default \(policy.standard.auditText), "
            + "maximum \(policy.maximum.auditText), after \(delayMs / 1_000) s"
    }

    /// Counts what a policy would erase now: everywhere, or in one conversation once its exemption
    /// has ended. The cursor comes from the answer before.
    package static let forecastRetention = Endpoint<
        (RetentionPolicy, ConversationID?, String?), RetentionForecast
    >(
        .post, "/admin/retention/forecast", .operators, id: "forecastRetention",
        takes: .all(policy, InQuery.id("conversation", problem: "is not an id"), InQuery.cursor),
        gives: .json())

    package static let addExemption = Endpoint<ConversationID, Void>(
        .put, "/admin/retention/exempt/:conversation", .operators, id: "addExemption",
        takes: InPath.conversation, gives: .noContent
    ).audited { "exempt conversation \($0)" }

    package static let removeExemption = Endpoint<ConversationID, Void>(
        .delete, "/admin/retention/exempt/:conversation", .operators, id: "removeExemption",
        takes: InPath.conversation, gives: .noContent
    ).audited { "end the exemption of conversation \($0)" }

    private static let policy = InBody.message(WireRetentionPolicy.self, ifEmpty: .blank) {
        wire, _ in
        RetentionPolicy(
            standard: try wire.standard.choice("standard"),
            maximum: try wire.maximum.choice("maximum"))
    } write: {
        ($1.standard, $1.maximum) = (WireRetention($0.standard), WireRetention($0.maximum))
    }

    private static let delay: RequestCodec<Milliseconds> = InQuery.number("delayMs").map { ms, _ in
        guard ms ?? 0 <= Lifetime.msMax else {
            throw ServiceError.invalid("delayMs", "is more than 30 years")
        }
        return ms ?? usualDelayMs
    } back: {
        $0
    }

    private static let state = ResponseCodec<ServerRetention>.ok(WireRetentionPolicy.self) {
        view, wire, _ in
        wire.standard = WireRetention(view.policy.standard)
        wire.maximum = WireRetention(view.policy.maximum)
        (wire.exempt, wire.partial) = (view.exempt.map(\.description), view.isPartial)
        guard let delay = view.delay else { return }
        wire.delay.standard = WireRetention(delay.meanwhile.standard)
        wire.delay.maximum = WireRetention(delay.meanwhile.maximum)
        wire.delay.remainingMs = delay.remainingMs
    } read: { wire in
        guard wire.hasStandard, wire.hasMaximum else {
            throw ServiceError.invalid("answer", "lacks a field")
        }
        let meanwhile = RetentionPolicy(
            standard: wire.delay.standard.retention, maximum: wire.delay.maximum.retention)
        let delay = ServerRetention.Delay(meanwhile: meanwhile, remainingMs: wire.delay.remainingMs)
        return ServerRetention(
            policy: RetentionPolicy(
                standard: wire.standard.retention, maximum: wire.maximum.retention),
            exempt: try FieldReader.identifiers(wire.exempt, "exempt", max: .max),
            delay: wire.hasDelay ? delay : nil, isPartial: wire.partial)
    }
}

extension Retention {
    var auditText: String {
        zip(["text", "files"], [text, files]).map { name, lifetime in
            guard let lifetime else { return "\(name) unset" }
            return "\(name) " + (lifetime.ms.map { "\($0 / 1_000) s" } ?? "kept")
                + (lifetime.endsWhenReceived ? " or until received" : "")
        }.joined(separator: ", ")
    }
}

extension RetentionForecast: API.Record {}
