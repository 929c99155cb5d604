package import Bytes

/// A last seen time on its way to the store.
package struct LastSeenRow: Equatable, PortableRecord {
    package var user: UserID
    /// The last activity.
    package var atMs: Milliseconds

    package init(user: UserID, atMs: Milliseconds) {
        self.user = user
        self.atMs = atMs
    }

    package static var blank: Self { Self(user: .zero, atMs: 0) }

    package mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        try coder.fields(&user, &atMs)
    }
}
