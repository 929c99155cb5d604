import Bytes
import ChatEngine
import ChatModel
import LSMTree

/// `db export`: conversations as JSON lines. Damage is reported, and costs only the rows it hit.
struct Exporter {
    private let rows: PresentRows
    private let reader: UserID?
    private let write: (String) -> Void
    /// The keys of the messages whose last change may not be committed.
    private var unsure: Set<[UInt8]> = []

    /// With a `reader`, it exports only what that user may read.
    init(_ rows: PresentRows, reader: UserID? = nil, write: @escaping (String) -> Void) {
        (self.rows, self.reader, self.write) = (rows, reader, write)
        rows.replay?.forEachRow { row, origin in
            if !origin.isCommitted, row.keyspace == .entries { unsure.insert(Array(row.key)) }
        }
    }

    func exportAll() throws {
        if let reader {
            for id in try rows.queries.exports.conversations(ever: reader).showingProgress(
                "exporting")
            {
                _ = export(id)
            }
            return
        }
        var last: ConversationID?
        let slots = Slot(rawValue: 0)...Slot(rawValue: .max)
        while let id = try rows.queries.list.conversations(in: slots, after: last, limit: 1).first {
            ProgressLine.show("exporting", Int(id.slot.rawValue), of: Int(UInt16.max))
            _ = export(id)
            last = id
        }
    }

    /// Returns false when there is no such conversation.
    func export(_ id: ConversationID) -> Bool {
        do {
            guard let head = try rows.queries.exports.exportHead(of: id, for: reader) else {
                return false
            }
            write(head.line)
            var member: UserID?
            repeat {
                let page = try rows.queries.exports.exportMembers(of: id, for: reader, from: member)
                write(page.lines)
                member = page.next
            } while member != nil
            try exportMessages(of: id)
        } catch {
            rows.add(error)
        }
        return true
    }

    /// A page with a lost row fails as a whole, so pages shrink to one entry around damage.
    private func exportMessages(of id: ConversationID) throws {
        let (queries, pageMax) = (rows.queries, Limits().pageMax)
        var (last, limit): (EntrySequence?, Int) = (0, pageMax)
        while let seq = last {
            do {
                let page = try queries.exports.exportMessages(
                    of: id, for: reader, after: seq, limit: limit)
                let lines = try queries.exports.exportLines(page.messages)
                write(zip(lines, page.messages).map(marked).joined())
                (last, limit) = (page.last, min(limit * 2, pageMax))
            } catch {
                if limit == 1 {
                    rows.add(error)
                    last = try firstEntry(of: id, from: seq &+ 2).map { $0 &- 1 }
                }
                limit = 1
            }
        }
    }

    private func firstEntry(of id: ConversationID, from seq: EntrySequence) throws -> EntrySequence?
    {
        var found: EntrySequence?
        try rows.scan(
            .entries, from: KeySchema.entry(id, seq), to: KeySchema.entry(id, .max),
            isReversed: false
        ) { key, _ in
            found = OrderedKey.integer(UInt64.self, in: key, at: KeySchema.partitionBytes)
            return false
        }
        return found
    }

    private func marked(_ line: String, of message: ExportedMessage) -> String {
        guard unsure.contains(KeySchema.entry(message.entry.conversation, message.entry.seq)) else {
            return line
        }
        return line.dropLast("}\n".count) + ",\"isCommitted\":false}\n"
    }
}
