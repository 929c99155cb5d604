package import Bytes

/// Where a blob is on its way from upload to deletion:
///
///     kept ──▶ condemned ──▶ due ──▶ deleted
///      ▲───────────┴──────────┘  pardoned: something shows it after all
///
/// Commands and rows carry it in the same bytes. Layout: docs/formats/commands.md.
package struct BlobFate: Equatable, PortableRecord {
    /// The stations.
    package enum State: Equatable, Portable {
        /// It may be sent. The time is the inner time of its shard.
        case kept(sinceMs: Milliseconds)
        /// Nothing showed it. No look-up finds it any more, but a send may be under way.
        case condemned
        /// No such send is applied once every data shard has reached its inner time here.
        case due([Milliseconds])
        /// Its record is gone, and every node removes its bytes.
        case deleted

        package init(from reader: inout ByteReader) throws(DecodeError) {
            switch try reader.readByte() {
            case 1: self = try reader.read(Self.kept)
            case 2: self = .condemned
            case 3: self = try reader.read(Self.due)
            case 4: self = .deleted
            default: throw reader.unknown("fate of a blob")
            }
        }

        package func write(to writer: inout ByteWriter) {
            switch self {
            case .kept(let sinceMs): writer.write(kind: 1, sinceMs)
            case .condemned: writer.write(kind: 2)
            case .due(let times): writer.write(kind: 3, times)
            case .deleted: writer.write(kind: 4)
            }
        }
    }

    /// Counts changes, from 1. Only the next step is applied, so a late command does nothing.
    package var step: UInt64
    package var state: State

    package init(step: UInt64, _ state: State) {
        self.step = step
        self.state = state
    }

    /// Whether new messages and profiles may show the blob.
    package var isKept: Bool { if case .kept = state { true } else { false } }

    package static var blank: Self { Self(step: 0, .deleted) }

    package mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        try coder.field("step", &step, as: .counter)
        try coder.field(&state)
        switch state {
        case .kept(let ms): coder.show(["state": "kept".asWord, "sinceMs": ms.asTime])
        case .due(let times): coder.show(["state": "due".asWord, "times": times.map(\.asTime)])
        case .condemned, .deleted: coder.show(["state": "\(state)".asWord])
        }
    }
}
