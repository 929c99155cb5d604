package import Bytes

/// Where a blob is on its way from upload to deletion:
///
///     kept ──▶ condemned ──▶ due ──▶ deleted
///      ▲───────────┴──────────┘  pardoned: something shows it after all
///
/// Commands and rows carry it in the same bytes. Layout: docs/formats/commands.md.
package struct BlobFate: Equatable, Sendable {
    /// The stations.
    package enum State: Equatable, Sendable {
        /// It may be sent. The time is the inner time of its shard.
        case kept(sinceMs: Milliseconds)
        /// Nothing showed it. No look-up finds it any more, but a send may be under way.
        case condemned
        /// No such send is applied once every data shard has reached its inner time here.
        case due([Milliseconds])
        /// Its record is gone, and every node removes its bytes.
        case deleted
    }

    /// Counts changes, from 1. Only the next step is applied, so a late command does nothing.
    package var step: UInt64
    /// Where it is now.
    package var state: State

    package init(step: UInt64, _ state: State) {
        self.step = step
        self.state = state
    }

    /// Whether new messages and profiles may show the blob.
    package var isKept: Bool { if case .kept = state { true } else { false } }

    /// Takes what ``write(to:)`` appended.
    package init(from reader: inout ByteReader) throws(DecodeError) {
        step = try reader.readCounter()
        switch try reader.readByte() {
        case 1: state = .kept(sinceMs: try reader.readVarint())
        case 2: state = .condemned
        case 3:
            var times: [Milliseconds] = []
            for _ in 0..<(try reader.readCount(max: reader.remaining)) {
                times.append(try reader.readVarint())
            }
            state = .due(times)
        case 4: state = .deleted
        default: throw .invalid(offset: reader.offset - 1, what: "fate of a blob")
        }
    }

    /// Appends its bytes.
    package func write(to writer: inout ByteWriter) {
        writer.write(varint: step)
        switch state {
        case .kept(let sinceMs):
            writer.write(UInt8(1))
            writer.write(varint: sinceMs)
        case .condemned: writer.write(UInt8(2))
        case .due(let times):
            writer.write(UInt8(3))
            writer.write(varint: UInt64(times.count))
            for ms in times { writer.write(varint: ms) }
        case .deleted: writer.write(UInt8(4))
        }
    }
}
