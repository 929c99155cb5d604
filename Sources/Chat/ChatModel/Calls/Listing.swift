/// Which part of a list is wanted.
package struct Listing: Equatable, Sendable {
    /// How a word of the name begins; empty for all. Searches have no further parts.
    package var query: String
    /// From the answer before.
    package var cursor: String?
    package var limit: Int

    package init(query: String = "", cursor: String? = nil, limit: Int = 50) {
        self.query = query
        self.cursor = cursor
        self.limit = limit
    }
}
