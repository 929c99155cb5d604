import ChatEngine
import ChatModel
import Testing

@Suite struct ExportTests {
    @Test("The lines of a page read each author once")
    func authors() throws {
        var world = try World(accounts: 2)
        let users = Make.users(2)
        let group = try world.group(users)
        for number in 0..<40 { try world.send("x", by: users[number % 2], to: group) }
        let messages = try world.ask.exports.exportMessages(of: group, for: nil, after: 0).messages
        func rowsRead(_ count: Int) throws -> Int {
            let rows = CountedRows(world.rows)
            let lines = try ChatQueries(rows).exports.exportLines(Array(messages.prefix(count)))
            #expect(lines.count { $0.contains(#""username":"user2""#) } == count / 2)
            return rows.count
        }
        #expect(try rowsRead(40) == rowsRead(2))
    }
}
