import Bytes
import ChatModel

/// The key of a row of a user, a conversation or a blob, built without an allocation.
///
/// ``KeySchema`` turns most of them into arrays. The rows that every message writes go from here
/// straight into the batch.
struct PartitionKey {
    /// The longest key, that of a long dedup row, has 50 bytes.
    private var words: (UInt64, UInt64, UInt64, UInt64, UInt64, UInt64, UInt64) = (
        0, 0, 0, 0, 0, 0, 0
    )
    private var count: Int = 0

    /// The prefix of all rows of the partition.
    @inline(__always)
    init<Kind>(_ id: Identifier<Kind>) {
        append(id.slot.rawValue)
        append(id)
    }

    @inline(__always)
    init<Kind>(_ id: Identifier<Kind>, _ kind: ChatRowKind) {
        self.init(id)
        append(kind.field)
    }

    @inline(__always)
    init<Kind, Other>(_ id: Identifier<Kind>, _ kind: ChatRowKind, _ other: Identifier<Other>) {
        self.init(id, kind)
        append(other)
    }

    @inline(__always)
    init(_ conversation: ConversationID, entry seq: EntrySequence) {
        self.init(conversation)
        append(seq)
    }

    /// The key of a dedup row in its long form.
    @inline(__always)
    init(_ conversation: ConversationID, _ author: Author) {
        self.init(conversation)
        append(author.user)
        append(author.cid)
    }

    /// Appends a number, big endian.
    @inline(__always)
    mutating func append<Value: FixedWidthInteger & BitwiseCopyable>(_ value: Value) {
        withUnsafeMutableBytes(of: &words) { [count] memory in
            var room = memory.mutableBytes
            room.storeBytes(of: value.bigEndian, toByteOffset: count, as: Value.self)
        }
        count += MemoryLayout<Value>.size
    }

    @inline(__always)
    private mutating func append<Kind>(_ id: Identifier<Kind>) {
        append(id.high)
        append(id.low)
    }

    /// Lends the bytes.
    @inline(__always)
    func withBytes<Value>(_ body: (Span<UInt8>) -> Value) -> Value {
        withUnsafeBytes(of: words) { memory in
            let all = memory.assumingMemoryBound(to: UInt8.self)
            return body(all.span.extracting(0..<count))
        }
    }

    var bytes: [UInt8] { withBytes { $0.array } }
}
