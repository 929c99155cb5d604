package import ChatEngine
package import ChatModel
import LSMTree

/// What a complete backup holds, as it was read back.
package struct BackupContents {
    /// Of all conversations.
    package var entries: [Entry] = []
    /// The numbers whose marks stand in any row.
    package var marks: Set<UInt64> = []
    /// The bytes of its files.
    package var files: [BlobID: [UInt8]] = [:]
    /// Files that it admits to lack, in a run where reads can fail on all nodes at once.
    package var excused: Set<BlobID> = []

    package init() {}
}

/// Checks a complete backup against what clients knew when it began. Whether a note may be erased
/// in it at all is for the ``RetentionChecker`` to say.
package struct BackupChecker {
    private let name: String
    private let contents: BackupContents
    private let verdict: Verdict

    package init(_ contents: BackupContents, named name: String, verdict: Verdict) {
        (self.contents, self.name, self.verdict) = (contents, name, verdict)
    }

    /// It has each acknowledged note once, and no text that was gone.
    package func check(notesBefore notes: [ClientMessageID: Note]) {
        let stored = Dictionary(grouping: contents.entries.filter { $0.message != nil }, by: \.cid)
        for (cid, note) in notes.sorted(by: { $0.key < $1.key }) {
            let copies = stored[cid] ?? []
            if let seq = note.seq, copies.map(\.seq) != [seq] {
                fail("has seq \(seq) of \(note.room) at \(copies.map(\.seq))")
            }
            guard note.isGone else { continue }
            let marks = Array(note.text.utf8).withUnsafeBytes(PlatterLedger.marks)
            if copies.contains(where: { $0.message?.isErased == false })
                || marks.contains(where: contents.marks.contains)
            {
                fail("has seq \(note.seq ?? 0) of \(note.room), which was erased before it began")
            }
        }
    }

    /// It has every file that a message in it shows, with the bytes that were uploaded.
    package func check(uploads: (BlobID) -> [UInt8]?) {
        for blob in contents.entries.flatMap({ $0.message?.content.blobs ?? [] }) {
            guard let bytes = contents.files[blob] else {
                if !contents.excused.contains(blob) { fail("shows file \(blob), but lacks it") }
                continue
            }
            if bytes != uploads(blob) { fail("has other bytes for file \(blob)") }
        }
    }

    /// The list covers what has been erased since an earlier backup with these entries.
    package func check(_ list: Erasures, since earlier: [Entry]) throws {
        let known = Set(earlier.filter(Self.isErasure).map(Self.key))
        for entry in contents.entries where Self.isErasure(entry) {
            if known.contains(Self.key(entry)) { continue }
            // A list answers no questions, but it stays the same when it is told what it knows.
            if try list != Erasures() && Self.adding(entry, to: list) == list { continue }
            fail("does not list the erasure at seq \(entry.seq) of \(entry.conversation)")
        }
    }

    /// A list that has also seen an entry's row.
    package static func adding(_ entry: Entry, to list: Erasures = Erasures()) throws -> Erasures {
        var list = list
        try key(entry).withUnsafeBytes { key in
            try EntryCodec.encode(entry, edits: 0).withUnsafeBytes {
                try list.note(.entries, key: key, value: $0)
            }
        }
        return list
    }

    private static func isErasure(_ entry: Entry) -> Bool {
        if case .expiry(let expiry) = entry.body { return expiry.isOfFiles }
        return entry.message?.isErased == true
    }

    private static func key(_ entry: Entry) -> [UInt8] {
        KeySchema.entry(entry.conversation, entry.seq)
    }

    private func fail(_ text: String) { verdict.fail(.backups, "backup \(name) \(text)") }
}
