/// Why an authority gave no certificate: one line for people, with what to do about it.
package struct ACMEError: Error, Sendable, CustomStringConvertible {
    /// The line.
    package let description: String
    /// How many seconds the authority wants to be left alone, when it said so.
    let retryAfter: Int64?

    init(_ description: String, retryAfter: Int64? = nil) {
        self.description = description
        self.retryAfter = retryAfter
    }
}
