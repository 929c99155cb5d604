import BlobStore
import Bytes
import ChatEngine
import ChatMedia
import ChatModel
import LSMTree
import Platform
import RaftCore
import SearchIndex
import SortedTable

/// `trace`: every place that holds one message, with file and offset.
struct MessageTrace {
    let conversation: ConversationID
    let seq: EntrySequence
    let rows: PresentRows
    let places: Places
    let report: Report
    let showsText: Bool

    private var key: [UInt8] { KeySchema.entry(conversation, seq) }

    func write() throws {
        try rows.requireRows(of: conversation)
        var entry: ChatModel.Entry?
        try report.guarding(rows.data) { entry = try rows.get(.entries, key).map(decode) }
        if let entry {
            let state = describe(entry)
            report.add(
                "message",
                "\(conversation)/\(seq): \(state.words)\n"
                    + "from \(entry.from) at \(UTCTime(ms: entry.atMs))",
                [
                    "conversation": "\(conversation)", "seq": seq, "from": "\(entry.from)",
                    "atMs": entry.atMs,
                ] + state.fields)
        } else if report.problems == 0 {
            throw UsageMistake("\(conversation) has no entry \(seq) in \(rows.data)")
        }
        try stage("log", orElse: "no entry shows it: the log is dropped behind the tables") {
            try searchLog(for: entry, $0)
        }
        try stage("table", orElse: "none yet: `magpie admin flush` writes tables", searchTables)
        try stage("index", orElse: "in no segment: it is too new, or not searchable", searchIndexes)
        guard case .message(let message) = entry?.body else { return }
        for blob in message.content.blobs {
            try stage("volume", orElse: "none of this node holds the file \(blob)") {
                try searchVolumes(for: blob, $0)
            }
        }
    }

    /// Takes a place that was found.
    private typealias Found = (_ file: String, _ offset: UInt64, _ words: String, JSONObject) ->
        Void

    private func stage(_ name: String, orElse absence: String, _ search: (Found) throws -> Void)
        throws
    {
        let label = "\n" + name + String(repeating: " ", count: 8 - name.count)
        var isFound = false
        let problems = report.problems
        try report.guarding(rows.data) {
            try search { file, offset, words, fields in
                isFound = true
                report.add(
                    name, "\(label)\(file) at \(offset)\n        \(words)",
                    ["file": file, "offset": offset] + fields)
            }
        }
        if !isFound, report.problems == problems {
            report.add("absent", label + absence, ["store": name])
        }
    }

    private func searchLog(for entry: ChatModel.Entry?, _ found: Found) throws {
        guard let replay = rows.replay else { return }
        try replay.tail.forEachApplied { logged, origin in
            guard logged.kind == .command else { return }
            try? CommandBatch(decoding: logged.payload).commands.visit { bytes in
                guard let action = action(of: try CommandCodec.decode(bytes), on: entry) else {
                    return
                }
                found(
                    origin.file, origin.offset, "\(origin.words): the command to \(action) it",
                    origin.fields + ["command": action])
            }
        }
        let key = key
        replay.forEachRow { row, origin in
            guard row.keyspace == .entries, row.key.elementsEqual(key) else { return }
            let state = describe(row.kind == .put ? try? decode(Array(row.value)) : nil)
            found(
                origin.file, origin.offset, "\(origin.words): \(state.words)",
                origin.fields + state.fields)
        }
    }

    /// A send has no sequence number before it is applied, so its client's id identifies it.
    private func action(of command: Command, on entry: ChatModel.Entry?) -> String? {
        switch command {
        case .held(_, let inner), .withBots(_, let inner): action(of: inner, on: entry)
        case .message(conversation, _, let author, .send):
            author.user == entry?.from && author.cid == entry?.cid ? "send" : nil
        case .message(conversation, _, _, .edit(seq, _)): "edit"
        case .message(conversation, _, _, .erase(seq)): "erase"
        default: nil
        }
    }

    private func searchTables(_ found: Found) throws {
        let key = key
        let listed =
            try places.currentManifest(in: rows.data + "/tree")?.uncheckedShape().tables ?? []
        let tables = listed.filter {
            $0.summary.keyspace == Keyspace.entries.rawValue && $0.summary.mayHold(key)
        }
        for table in tables {
            let path = rows.data + "/tree/" + TableName.make(table.summary.fileID)
            try report.guarding(path) {
                let row = try TableInspector(places: places, report: report).open(path)
                    .makeIterator()
                try key.withUnsafeBytes { try row.seek(userKey: $0, trailer: .max) }
                while let offset = row.blockOffset, InternalKey.userKey(row.key).elementsEqual(key)
                {
                    let state = describe(
                        InternalKey.kind(row.key) == .delete ? nil : try decode(Array(row.value)))
                    let version = InternalKey.sequence(row.key)
                    found(
                        path, offset, "level \(table.level), row #\(version): \(state.words)",
                        ["level": table.level, "sequence": version] + state.fields)
                    try row.next()
                }
            }
        }
    }

    private func searchIndexes(_ found: Found) throws {
        let key = DocumentKey(
            conversation: SearchID(high: conversation.high, low: conversation.low), seq: seq)
        // After a split, the index of the former shard may still have it.
        for name in places.names(rows.data + "/search") ?? [] where UInt32(name) != nil {
            let folder = rows.data + "/search/" + name
            guard let index = try IndexInspection.read(files: places.fileSystem, directory: folder)
            else { continue }
            for segment in index.segments where segment.summary.mayHold(key.conversation) {
                let path = folder + "/" + segment.files[0]
                try report.guarding(path) {
                    let (reader, dead) = try index.open(segment)
                    guard let (number, offset) = reader.place(of: key) else { return }
                    let isDead = dead.contains(number)
                    found(
                        path, offset, "document \(number)" + (isDead ? ", dead" : ""),
                        ["number": number, "isDead": isDead])
                }
            }
        }
    }

    private func searchVolumes(for blob: BlobID, _ found: Found) throws {
        guard places.has(rows.data + "/blobs") else { return }
        let names =
            [BlobName.file(blob).hash] + (try rows.queries.blobs.blob(blob)?.formerNames ?? [])
        try BlobInspector(places: places, report: report).eachVolume(rows.data + "/blobs") {
            path, volume in
            for (hash, location) in volume.blobs where names.contains(hash) {
                found(
                    path, location.offset, "file \(blob), \(location.length) bytes",
                    ["blob": "\(blob)", "bytes": location.length])
            }
        }
    }

    private func decode(_ value: [UInt8]) throws -> ChatModel.Entry {
        try EntryCodec.decode(value, conversation: conversation, seq: seq).entry
    }

    /// One version of the row, or its deletion.
    private func describe(_ entry: ChatModel.Entry?) -> (words: String, fields: JSONObject) {
        guard case .message(let message) = entry?.body else {
            let state =
                entry.map {
                    (Mirror(reflecting: $0.body).children.first?.label ?? "other") + " entry"
                } ?? "deleted"
            return (state, ["state": state])
        }
        let state =
            message.isErased
            ? "erased message" : message.editedAtMs == nil ? "message" : "edited message"
        guard showsText, !message.isErased else { return (state, ["state": state]) }
        let text = message.content.shownText
        return (state + " " + FieldText.quoted(text), ["state": state, "text": text])
    }
}
