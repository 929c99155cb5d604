/// Why an authority gave no certificate: one line for people, with what to do about it.
package struct ACMEError: Error, Sendable, CustomStringConvertible {
    /// The line.
    package let description: String
    /// How many seconds the authority wants to be left alone, when it said so.
    let retryAfter: Int64?
    /// The authority's refusal, if that is the cause.
    let problem: Problem?

    init(_ description: String, retryAfter: Int64? = nil, problem: Problem? = nil) {
        self.problem = problem
        self.description = description
        self.retryAfter = retryAfter
    }
}
