/// What the caller of ``TURNServer`` knows about a username.
package struct TURNAccount: Sendable {
    let password: String
    let room: String
    let owner: String
    let isExpired: Bool

    /// - Parameters:
    ///   - room: Packets pass only between allocations of one room.
    ///   - owner: Usernames of one owner in one room share their limits.
    ///   - isExpired: Refuses new allocations. Those that exist go on until they are closed.
    package init(password: String, room: String, owner: String, isExpired: Bool) {
        (self.password, self.room, self.owner, self.isExpired) = (password, room, owner, isExpired)
    }
}
