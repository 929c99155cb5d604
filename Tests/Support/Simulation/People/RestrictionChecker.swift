package import ChatModel

/// Checks that nothing passes a restriction if it was asked for after the acknowledgement.
package struct RestrictionChecker {
    /// True from the acknowledgement until somebody asks to lift the restriction. From then on, a
    /// request that is still under way may pass.
    package var isInForce = false
    private let restriction: Restriction
    private let subject: String
    private let verdict: Verdict
    private var forbiddenMessages: [ClientMessageID: Attempt] = [:]

    /// `subject` names the user in a violation.
    package init(_ restriction: Restriction, of subject: String, verdict: Verdict) {
        self.restriction = restriction
        self.subject = subject
        self.verdict = verdict
    }

    func forbids(_ attempt: Attempt) -> Bool { isInForce && restriction.forbids(attempt) }

    /// A node granted an attempt that began after the last change of ``isInForce``.
    package func passed(_ attempt: Attempt, on node: UInt16) {
        if forbids(attempt) { fail("node \(node) grants \(attempt)") }
    }

    /// A message leaves its client. Its socket may close before the answer, so the log must tell.
    package mutating func sends(_ cid: ClientMessageID, as attempt: Attempt) {
        if forbids(attempt) { forbiddenMessages[cid] = attempt }
    }

    /// A node shows a message as stored.
    package func saw(_ cid: ClientMessageID, on node: UInt16) {
        guard let attempt = forbiddenMessages[cid], isInForce else { return }
        fail("node \(node) shows a later \(attempt) as stored")
    }

    /// A node shows a mark that the subject has sent only after the acknowledgement.
    func sawLateMark(on node: UInt16) {
        if isInForce { fail("node \(node) shows a later mark as stored") }
    }

    private func fail(_ finding: String) {
        verdict.fail(.restriction, "\(subject) is \(restriction), but \(finding)")
    }
}
