/// What the drawn commands must reach in ``DumbChat``, or the comparison would say nothing of it.
enum Situation: CaseIterable {
    // Refusals
    case blocked, blocking, notAmongWriters, adminsOnly, wishAcrossBlock
    case closedGroup, invitationOfMember, removed, historyOfOpenGroup
    case disabled, deleted, signedOutDevice
    // Changes
    case joinedOpenGroup, joinedByInvitation, removedAfterLeaving, friends, friendBlocked
    case enabled, guestEnded, messagesErased, messagesKept, ownSettingsForgotten
    case limitLiftedWithoutWriting
    case heirNamed, erasedAfterLeaving, ownerNamed, reportedErased
    // Only where conversations are encrypted
    case encryptedContent, staleKeyEpoch, plainRefused, keysShared, withoutIdentity

    static let ofEncryption: [Situation] = [
        .encryptedContent, .staleKeyEpoch, .plainRefused, .keysShared, .withoutIdentity,
    ]
}
