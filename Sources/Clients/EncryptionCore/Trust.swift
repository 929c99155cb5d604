package import ChatModel

/// Whom a device writes to in one conversation: what it remembers, and the steps before writing as
/// a function of that and of what the server claims. See docs/api/encryption.md.
package struct Trust: Equatable, Sendable {
    /// What the device does next.
    package enum Step: Equatable, Sendable {
        /// The user must agree to these members first, who are in ascending order.
        case ask([UserID])
        /// The newest key epoch will do, if its key opens and the server does not call it stale.
        case write
        /// A new key epoch is needed.
        case renew
    }

    /// A member has let somebody in.
    package struct Admission: Equatable, Sendable {
        /// Who is new among the people.
        package let user: UserID
        /// Who signed the key epoch that lists them.
        package let signer: UserID
    }

    /// The hash of the trusted key epoch.
    package var keyEpoch: [UInt8]?
    /// Those whom the device writes to.
    package var people: Set<UserID> = []
    /// Those whom the user has removed, for as long as the trusted key epoch lists them. Without
    /// this, a server that hides the removal would bring them back with anybody's next key epoch.
    package var removed: Set<UserID> = []

    package init() {}

    /// Steps 2 to 6, for valid key epochs in ascending order and the members that the server names.
    ///
    /// - Parameters:
    ///   - pins: the identities that the device has accepted; it gains those at first sight.
    ///   - agreed: members whom the user has added or approved, and who need no key epoch's word.
    package mutating func decide(
        me: UserID, keyEpochs: [ValidKeyEpoch], members: [UserID: PublicIdentity],
        pins: inout [UserID: PublicIdentity], agreed: Set<UserID> = []
    ) -> (step: Step, admissions: [Admission]) {
        pins.merge(members) { pin, _ in pin }
        for member in keyEpochs.reversed().lazy.flatMap(\.record.members)
        where pins[member.user] == nil {
            pins[member.user] = member.identity
        }
        let newest = keyEpochs.last
        if keyEpoch == nil, let newest { trust(newest) }
        let admissions = follow(keyEpochs, pins)
        people.formIntersection(members.keys)
        if let newest { people.formIntersection(newest.members.keys) }
        people.formUnion(agreed.intersection(members.keys))
        people.insert(me)

        let news = admissions.filter { $0.user != me && people.contains($0.user) }
        let doubted = members.filter { !people.contains($0.key) || pins[$0.key] != $0.value }
        guard doubted.isEmpty else { return (.ask(doubted.keys.sorted()), news) }
        guard let newest, newest.hash == keyEpoch, newest.members == members else {
            return (.renew, news)
        }
        return (.write, news)
    }

    /// Goes up the list for as long as one of the people vouches for the next key epoch.
    private mutating func follow(
        _ keyEpochs: [ValidKeyEpoch], _ pins: [UserID: PublicIdentity]
    ) -> [Admission] {
        var admissions: [Admission] = []
        for next in keyEpochs where next.record.previousHash == keyEpoch {
            let signer = next.record.signer
            guard people.contains(signer.user), pins[signer.user] == signer.identity else {
                continue
            }
            let before = people
            trust(next)
            admissions += people.subtracting(before).sorted().map {
                Admission(user: $0, signer: signer.user)
            }
        }
        return admissions
    }

    /// Makes a key epoch the trusted one, and its members the people.
    package mutating func trust(_ next: ValidKeyEpoch) {
        let listed = Set(next.members.keys)
        keyEpoch = next.hash
        removed.formIntersection(listed)
        people = listed.subtracting(removed)
    }

    /// The user has removed somebody, whatever the server makes of it.
    package mutating func remove(_ user: UserID) {
        people.remove(user)
        removed.insert(user)
    }
}
