import ChatEngine
import ChatModel
import Testing

/// Accounts, relations, presence, typing and the directory against the model.
extension ChatEngineModelTests {
    /// The model does not know how chores are found, only what must hold once they are done.
    func doChores(
        of user: UserID, _ world: inout World, _ model: inout DumbChat, _ hint: Comment
    ) throws {
        let before = model
        var rounds = 0
        while try step(world.ask.chores.chores(of: user), &world, &model, hint) {
            rounds += 1
            try #require(rounds < 5, hint)
        }
        let account = try #require(model.people[user]).account
        for admission in account.admissions
        where model.conversations[admission.conversation]?.members[user] == nil {
            var trial = model
            #expect(trial.join(user, admission, isGuest: account.isGuest) != .done, hint)
        }
        for (id, room) in model.conversations {
            guard let old = before.conversations[id], let member = old.members[user] else {
                continue
            }
            let peer = room.peer(of: user)
            let areNotes = room.kind == .direct && peer == nil
            let erases = account.status == .erased || (account.isDeleted && areNotes)
            let kept = erases ? [] : old.messages(of: user)
            #expect(room.messages(of: user) == kept, hint)
            if account.isDeleted, !kept.isEmpty { model.reached.insert(.messagesKept) }
            #expect(room.own[user] == (account.isDeleted ? nil : old.own[user]), hint)
            let leaves = account.isDeleted && room.kind == .group
            #expect(room.present[user] == (leaves ? nil : old.present[user]), hint)
            guard let peer else { continue }
            if account.isDeleted {
                #expect(model.blocks.contains(.init(user, peer)), hint)
            } else if !member.hasTakenPart {
                #expect(
                    model.writers[.init(user, peer), default: .everyone] == account.writers, hint)
            }
        }
        let wishes = before.wishes.filter {
            !account.isDeleted || ![$0.from, $0.to].contains(user)
        }
        #expect(model.wishes == wishes, hint)
        #expect(account.isDeleted || model.blocks == before.blocks, hint)
    }

    func comparePeople(_ world: World, _ model: DumbChat, _ hint: Comment) throws {
        for (user, person) in model.people {
            try compareAccount(user, person, world, hint)
            try compareRelations(of: user, world, model, hint)
            for (id, room) in model.conversations {
                let mayType =
                    person.isActive && room.present[user] != nil && room.head > 0
                    && model.obstacle(to: user, in: id) == nil
                #expect(try world.ask.mayType(user, in: id) == mayType, hint)
                if room.kind == .group, room.present[user]?.role == .owner {
                    let heirs = model.succession(in: id, after: user).filter {
                        model.people[$0]?.isActive != false && room.present[$0]?.isGuest == false
                    }
                    #expect(try world.ask.deletion.heirs(of: user, in: id) == heirs, hint)
                }
                guard room.isOpen, room.members[user]?.wasRemoved != true else {
                    #expect(try refusal { try world.ask.visit(id, asker: user) } != nil, hint)
                    continue
                }
                let readable = Set(try #require(room.openSince)...room.head)
                var visited = room
                visited.members[user] = nil
                let entries = room.entries.suffix(min(20, readable.count))
                    .map { visited.shown($0, to: readable, for: user) }
                #expect(try world.ask.visit(id, asker: user, limit: 20).entries == entries, hint)
            }
        }
        for query in ["", "an", "berg", "anna b", "user4", "deleted"] {
            try compareDirectory(query, world, model, hint)
        }
    }

    private func compareAccount(
        _ user: UserID, _ person: DumbChat.Person, _ world: World, _ hint: Comment
    ) throws {
        let view = try #require(try world.ask.accountView(user), hint)
        var account = try world.ask.account(user)
        account.choreDueMs = nil
        #expect(account == person.account, hint)
        #expect(view.isOperator == account.isOperator, hint)
        var shown = UserView(
            id: user, username: person.name, displayName: person.shownName, avatar: "")
        (shown.isGuest, shown.isDeleted) = (person.account.isGuest, person.account.isDeleted)
        #expect(view.user == shown, hint)
        #expect(view.mayInvite == (person.isActive && person.account.isOperator), hint)
        #expect(view.devices == (person.isActive ? person.devices.count : 0), hint)
        #expect(try world.ask.devices(user).map(\.id) == person.devices.sorted(), hint)
        #expect(try world.ask.encryption.identities(of: user) == person.identities, hint)
        #expect(try world.ask.credential(user) == person.credential, hint)
        #expect(try world.ask.showsPresence(user) == (person.isActive && person.isVisible), hint)
    }

    private func compareRelations(
        of user: UserID, _ world: World, _ model: DumbChat, _ hint: Comment
    ) throws {
        let ask = world.ask
        let views = Make.users(7).sorted().map { model.view(.init(user, $0)) }
        let friends = views.filter { $0.state != nil }
        #expect(try ask.relations.friends(of: user, Listing()).items == friends, hint)
        let blocked = views.filter { $0.isBlocked && model.people[$0.user] != nil }.map(\.user)
        #expect(try ask.relations.blocks(of: user, Listing()).items.map(\.id) == blocked, hint)
        for other in Make.users(7) {
            let arrow = DumbChat.Arrow(user, other)
            let standing = try ask.relations.standing(of: user, with: other, Make.names)
            #expect(standing == (model.areFriends(arrow), model.blocks.contains(arrow.back)), hint)
            let isSeen = user == other || model.people[other]?.isVisible == true
            let lastSeen = isSeen ? model.lastSeen[other] : nil
            #expect(try ask.lastSeen(other, asker: user) == lastSeen, hint)
            let code = try refusal {
                try ask.relations.requireWelcome(user, at: other, Make.names, \.adders)
            }
            #expect(code == model.refusal(of: arrow, \.adders), hint)
        }
    }

    private func compareDirectory(
        _ query: String, _ world: World, _ model: DumbChat, _ hint: Comment
    ) throws {
        func matches(_ name: String) -> Bool { " \(name.lowercased())".contains(" \(query)") }
        let listing = Listing(query: query)
        let accounts = model.people.filter {
            !$1.account.isDeleted && (matches($1.name) || matches($1.shownName))
        }.keys.sorted()
        #expect(try world.ask.accounts(listing).items.map(\.user.id).sorted() == accounts, hint)
        let open = model.conversations.filter { $1.isOpen && matches($1.title) }
        for user in model.people.keys {
            let found = try world.ask.users(listing, asker: user, Make.names).items.map(\.id)
            #expect(found.sorted() == accounts.filter { model.finds(.init(user, $0)) }, hint)
            let groups = try world.ask.groups(listing, asker: user).items
            let expected = open.map { id, group in
                GroupView(
                    id: id, title: group.title, memberCount: UInt64(group.present.count),
                    hasJoined: group.present[user] != nil)
            }
            #expect(groups.count == expected.count && expected.allSatisfy(groups.contains), hint)
        }
    }
}
