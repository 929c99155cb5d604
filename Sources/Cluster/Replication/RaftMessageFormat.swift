package import Bytes
package import RaftCore

/// The encoding of Raft messages between nodes. One frame holds the messages of many groups, so all
/// that a node sends to another in one turn, heartbeats included, is one frame.
///
/// The decoder checks each field alone. Whether the fields of a message agree is for `RaftCore` to
/// check.
///
/// Layout: docs/formats/raft-messages.md.
package enum RaftMessageFormat {
    /// Reads all messages of a frame; every byte is suspected.
    package static func decode(
        _ reader: inout ByteReader
    ) throws(DecodeError) -> [(group: GroupID, message: Message)] {
        var messages: [(group: GroupID, message: Message)] = []
        while reader.remaining > 0 {
            let group = try RaftLogFormat.readGroup(&reader)
            let from = try RaftLogFormat.readReplica(&reader)
            let to = try RaftLogFormat.readReplica(&reader)
            let term = try reader.readCounter()
            let body = try readBody(&reader)
            messages.append((group, Message(from: from, to: to, term: term, body: body)))
        }
        return messages
    }

    private static func readBody(_ reader: inout ByteReader) throws(DecodeError) -> Message.Body {
        let place = reader.offset
        switch try reader.readByte() {
        case 1:
            return .preVote(lastIndex: try reader.readCounter(), lastTerm: try reader.readCounter())
        case 2: return .preVoteReply(isGranted: try readFlag(&reader))
        case 3:
            return .vote(
                lastIndex: try reader.readCounter(), lastTerm: try reader.readCounter(),
                isTransfer: try readFlag(&reader))
        case 4: return .voteReply(isGranted: try readFlag(&reader))
        case 5: return try readAppend(&reader)
        case 6: return .appendReply(match: try reader.readCounter())
        case 7:
            return .appendRejected(
                previousIndex: try reader.readCounter(), hintIndex: try reader.readCounter(),
                hintTerm: try reader.readCounter())
        case 8:
            return .heartbeat(
                commit: try reader.readCounter(), read: try reader.readCounter(),
                floor: try reader.readCounter())
        case 9: return .heartbeatReply(read: try reader.readCounter())
        case 10:
            return .snapshotOffer(index: try reader.readCounter(), term: try reader.readCounter())
        case 11: return .timeoutNow
        default: throw .invalid(offset: place, what: "kind of message")
        }
    }

    private static func readAppend(_ reader: inout ByteReader) throws(DecodeError) -> Message.Body {
        let previousIndex = try reader.readCounter()
        let previousTerm = try reader.readCounter()
        let commit = try reader.readCounter()
        let count = try reader.readCount(max: reader.remaining / 3)
        return .append(
            previousIndex: previousIndex, previousTerm: previousTerm,
            entries: try RaftLogFormat.readEntries(&reader, from: previousIndex + 1, count: count),
            commit: commit)
    }

    private static func readFlag(_ reader: inout ByteReader) throws(DecodeError) -> Bool {
        let place = reader.offset
        switch try reader.readByte() {
        case 0: return false
        case 1: return true
        default: throw .invalid(offset: place, what: "flag")
        }
    }
}

/// Writes messages into frames. Followers of one leader mostly get the same entries in the same
/// turn: their bytes are made once and copied.
package struct RaftMessageEncoder {
    private var run: (group: GroupID, term: Term, first: LogIndex, count: Int)?
    private var runWriter: ByteWriter = ByteWriter()

    /// An encoder without memory.
    package init() {}

    /// Adds a message to a frame.
    package mutating func append(
        _ group: GroupID, _ message: Message, to writer: inout ByteWriter
    ) {
        writer.write(varint: UInt64(group))
        writer.write(varint: message.from)
        writer.write(varint: message.to)
        writer.write(varint: message.term)
        switch message.body {
        case .preVote(let lastIndex, let lastTerm):
            Self.write(1, [lastIndex, lastTerm], &writer)
        case .preVoteReply(let isGranted): Self.write(2, [isGranted ? 1 : 0], &writer)
        case .vote(let lastIndex, let lastTerm, let isTransfer):
            Self.write(3, [lastIndex, lastTerm, isTransfer ? 1 : 0], &writer)
        case .voteReply(let isGranted): Self.write(4, [isGranted ? 1 : 0], &writer)
        case .append(let previousIndex, let previousTerm, let entries, let commit):
            Self.write(
                5, [previousIndex, previousTerm, commit, UInt64(entries.count)], &writer)
            if !entries.isEmpty {
                encode(entries, group, message.term)
                writer.write(raw: runWriter.bytes)
            }
        case .appendReply(let match): Self.write(6, [match], &writer)
        case .appendRejected(let previousIndex, let hintIndex, let hintTerm):
            Self.write(7, [previousIndex, hintIndex, hintTerm], &writer)
        case .heartbeat(let commit, let read, let floor):
            Self.write(8, [commit, read, floor], &writer)
        case .heartbeatReply(let read): Self.write(9, [read], &writer)
        case .snapshotOffer(let index, let term): Self.write(10, [index, term], &writer)
        case .timeoutNow: writer.write(UInt8(11))
        }
    }

    /// Forgets the bytes of the last run of entries: at the end of a turn.
    package mutating func forget() {
        run = nil
        if runWriter.bytes.capacity > 1 << 20 { runWriter = ByteWriter() }
    }

    private mutating func encode(_ entries: [Entry], _ group: GroupID, _ term: Term) {
        let first = entries[0].index
        // Within one turn and term a leader's entries are what their indexes say.
        if let run, run == (group, term, first, entries.count) { return }
        let bytes = entries.reduce(0) { $0 + $1.cost }
        if bytes > runWriter.bytes.capacity { runWriter = ByteWriter(capacity: bytes) }
        runWriter.removeAll()
        for entry in entries { RaftLogFormat.write(entry, to: &runWriter) }
        run = (group, term, first, entries.count)
    }

    /// Inlined, so that the list of fields is not allocated.
    @inline(__always)
    private static func write(_ kind: UInt8, _ fields: [UInt64], _ writer: inout ByteWriter) {
        writer.write(kind)
        for field in fields { writer.write(varint: field) }
    }
}
