import ChatModel
import ChatNode
import ChatSearch
import ClusterControl
import Session

// What every node finds in the end.
extension SimulationRun {
    /// The longest pause after an error of the disk, and the time to read the rows.
    private static let indexMs: UInt64 = 360_000

    /// On every node each conversation's messages are found, by one who was always there and by one
    /// who comes and goes, and each person finds a word.
    func searchEverything() {
        if world.verdict.violation != nil { return }
        let isWhole = settle(ms: Self.indexMs) { [world] in
            world.members.allSatisfy { $0.node?.reports.search().indexing.isEmpty == true }
        }
        guard isWhole else {
            _ = fail("some node's search index is not whole six minutes after the faults ended")
            return
        }
        for log in logs {
            world.searches.finish(log.room.id, log.entries, founders: log.room.founders)
        }
        for member in world.members {
            for log in logs {
                for person in [log.room.residents.first, log.room.guest].compactMap({ $0 }) {
                    searchRoom(log.room, log.entries, of: person, on: member)
                }
            }
            for client in clients { searchWord(client, on: member) }
        }
    }

    private func searchRoom(
        _ room: Town.Room, _ log: [Entry], of person: UserID, on member: SimulatedMember
    ) {
        var question = SearchQuestion()
        question.conversation = room.id
        // Older programs forget what somebody could read before they were put out.
        if world.options.oldLevel != nil, person == room.guest { return }
        let readable = ReadableEntries(of: person, log, founders: room.founders)
        let wanted = log.filter(readable.shows)
        guard let found = search(question, "", of: person, on: member) else { return }
        let missing = Set(wanted.map(\.seq)).symmetricDifference(found.map(\.seq)).min()
        if let missing {
            world.verdict.fail(
                .search,
                "in the end node \(member.number) finds \(found.count) messages of \(room.id) for "
                    + "\(person), its log has \(wanted.count); seq \(missing) makes a difference")
        }
    }

    private func searchWord(_ client: SimulatedClient, on member: SimulatedMember) {
        let number = world.draw(SearchWords.all.count)
        var question = SearchQuestion()
        question.required = [SearchWords(number: number)]
        _ = search(question, SearchWords.all[number], of: client.user, on: member)
    }

    /// Everything that a node finds; nil when it does not answer, or something was broken.
    private func search(
        _ question: SearchQuestion, _ text: String, of person: UserID, on member: SimulatedMember
    ) -> [Entry]? {
        guard let client = clients.first(where: { $0.user == person }) else { return nil }
        var question = question
        question.limit = SearchQuery.limitMax
        let paging = SearchPaging(question, asker: person, rooms: client.searchRooms)
        return read("all hits", as: person, on: member) { $0.search(text, paging, done: $1) }
    }
}
