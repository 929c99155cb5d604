import ChatEngine
import ChatModel

extension Samples {
    private static let stamp: Milliseconds = 1_760_000_000_000
    private static let grant = Grant(token: "t.k", dueMs: stamp)

    static let rules: [GroupRule] = [
        .open(true), .open(false), .adminsOnly(true), .adminsOnly(false),
    ]

    static var peopleCommands: [Command] {
        var all = people
        all += accountChanges.map { .account(id(1), $0) }
        all += serverChanges.map(PeopleCommand.server)
        return rules.map { .conversation(.setRule(conversation: id(5), by: id(1), $0)) }
            + all.map(Command.people)
    }

    static var catchingUpCommands: [PeopleCommand] {
        [
            .indexMentions(id(5), [9, 300]),
            .moveMentionCursor(Slot(rawValue: 300), .behind(id(5))),
            .delete(id(5), by: id(1)), .purge(id(5), upTo: 7), .server(.expireReportCopies),
            .server(.requireInvitation(true)),
        ]
    }

    static var secondFactorCommands: [PeopleCommand] {
        let changes: [SecondFactorChange] = [
            .turnOn(secret: [1, 2], step: 300, spareHashes: [[3], [4]], by: id(2)),
            .signIn(.step(300, secretNumber: 1), id(2), name: "web"), .turnOff(.hash([3])), .remove,
        ]
        return changes.map { .secondFactor(id(1), $0) } + [.server(.requireSecondFactor(.all))]
    }

    private static var people: [PeopleCommand] {
        let new = NewAccount(
            user: id(1), name: "anna", displayName: "Anna", credential: [], device: id(2),
            deviceName: "phone")
        var guest = Account()
        guest.kind = .guest(id(5), untilMs: stamp)
        guest.admissions = [Admission(id(5), .invitation(by: id(2)))]
        var employee = Account()
        (employee.status, employee.kind, employee.isOperator) = (.disabled, .provider(id(7)), true)
        (employee.writers, employee.adders, employee.choreDueMs) = (.friends, .nobody, stamp)
        var own = OwnSettings()
        (own.mutedUntilMs, own.draft) = (stamp, "Grüße")
        (own.isPinned, own.isArchived, own.isMarkedUnread) = (true, false, false)
        return [
            .admit(new, Account()), .admit(new, guest), .admit(new, employee),
            .relate(pair: id(5), by: id(1), peer: id(2), .friend(true)),
            .relate(pair: id(5), by: id(1), peer: id(2), .block(false)),
            .relate(pair: id(5), by: id(1), peer: id(2), .setWriters(.friends)),
            .join(id(1), Admission(id(5), .openGroup), isGuest: false),
            .join(id(1), Admission(id(5), .invitation(by: nil)), isGuest: true),
            .setOwn(id(5), id(1), own), .setOwn(id(5), id(1), OwnSettings()),
            .setOwn(id(5), id(1), nil), .eraseMessages(id(5), of: id(1)),
            .leave(id(5), id(1), heirs: [id(2), id(3)]), .nameOwner(id(5), id(1)),
            .eraseReported(id(5), 300, of: id(1)),
        ]
    }

    private static let accountChanges: [AccountChange] = [
        .setPassword(credential: [9], keeping: id(2)), .setPassword(credential: [9], keeping: nil),
        .signOut, .setDisabled(true), .setOperator(false), .setWriters(.friends),
        .setAdders(.nobody), .delete(erasesMessages: true), .endGuest, .list,
        .finishChores(dueMs: stamp), .signIn(id(2), name: "web", grant),
        .renewGrant(grant, dueMs: 300), .renewGrant(nil, dueMs: 300), .setEncryptionOffered(true),
        .setRestricted(true),
    ]

    private static var serverChanges: [ServerChange] {
        var link = Invitation(id: id(8), maker: id(1), key: 2, terms: Invitation.Terms())
        (link.terms.conversation, link.terms.guestUntilMs) = (id(5), stamp)
        (link.terms.uses, link.used) = (300, 3)
        var first = Invitation(id: id(8), maker: nil, key: 2, terms: Invitation.Terms())
        first.terms.isFirstAccount = true
        let person = Report(reporter: id(1), user: id(2), reason: "spam")
        var message = person
        (message.conversation, message.seq) = (id(5), 300)
        return [
            .invite(link), .invite(first), .useInvitation(id(8), by: id(1)),
            .revokeInvitation(id(8)), .report(id(9), person), .report(id(9), message),
            .closeReport(id(9)), .letMembersInvite(true), .setDefaultGroup(id(5), true),
            .bind(id(7), to: id(1)), .revokeInvitations(of: id(1)),
        ]
    }
}
