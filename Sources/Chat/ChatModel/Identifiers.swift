import Bytes

/// A 128-bit identifier, written as UUID text (version 8 unless a client made it).
///
/// Its first 14 bits are the *slot*: an identifier says where its rows live. `Kind` keeps users,
/// conversations, devices and blobs apart at compile time.
@usableFromInline
package struct Identifier<Kind>: Hashable, Comparable, Sendable, CustomStringConvertible {
    /// Bytes 0…7, big endian.
    @usableFromInline package let high: UInt64
    /// Bytes 8…15, big endian.
    @usableFromInline package let low: UInt64

    /// An identifier of exactly these bits.
    package init(high: UInt64, low: UInt64) {
        self.high = high
        self.low = low
    }

    /// The identifier made of the first 16 bytes of a hash or of random bytes, with version 8 and
    /// the RFC 9562 variant set.
    ///
    /// - Precondition: at least 16 bytes.
    package init(hash: [UInt8]) {
        precondition(hash.count >= 16, "an identifier needs 16 bytes")
        var high: UInt64 = 0
        var low: UInt64 = 0
        for index in 0..<8 {
            high = high << 8 | UInt64(hash[index])
            low = low << 8 | UInt64(hash[index + 8])
        }
        self.high = high & ~0xF000 | 0x8000
        self.low = low & 0x3FFF_FFFF_FFFF_FFFF | 0x8000_0000_0000_0000
    }

    /// Parses UUID text (8-4-4-4-12, either case); nil when it is not that.
    package init?(_ text: some StringProtocol) { self.init(String(text)) }

    /// Parses UUID text (8-4-4-4-12, either case); nil when it is not that.
    package init?(_ text: String) { self.init(utf8: text.utf8Span.span) }

    /// Parses UUID text (8-4-4-4-12, either case); nil when it is not that.
    package init?(utf8 text: Span<UInt8>) {
        guard let (high, low) = UUIDText.parse(text) else { return nil }
        self.init(high: high, low: low)
    }

    /// The identifier of 16 bytes as they are; nil for another count.
    package init?(bytes: some Collection<UInt8>) {
        guard bytes.count == 16 else { return nil }
        // Other modules get this unspecialized, where a loop looks up type metadata for each byte.
        func read(_ bytes: UnsafeBufferPointer<UInt8>) -> (UInt64, UInt64) {
            UnsafeRawBufferPointer(bytes).loadUnaligned(as: (UInt64, UInt64).self)
        }
        let (high, low) =
            bytes.withContiguousStorageIfAvailable(read)
            ?? Array(bytes).withUnsafeBufferPointer(read)
        self.init(high: UInt64(bigEndian: high), low: UInt64(bigEndian: low))
    }

    /// The 16 bytes in order.
    package var bytes: [UInt8] {
        var key = OrderedKey(capacity: 16)
        key.append(high: high, low: low)
        return key.bytes
    }

    /// Where the rows of this identifier live.
    package var slot: Slot {
        Slot(
            rawValue: UInt16(high >> 50),
            of: Kind.self == UserKind.self ? .accounts : .conversations)
    }

    /// The identifier with its first bits, which name its slot, taken from another.
    package func moved(toSlotOf other: Self) -> Self {
        let rest: UInt64 = 1 << 50 - 1
        return Self(high: other.high & ~rest | high & rest, low: low)
    }

    /// UUID text in lower case.
    @usableFromInline package var description: String {
        String(unsafeUninitializedCapacity: UUIDText.byteCount) { units in
            let room = UnsafeMutableRawBufferPointer(units)
            var text = room.mutableBytes
            UUIDText.store(high, low, in: &text)
            return UUIDText.byteCount
        }
    }

    /// The standard library's tables ask for this before `hash(into:)`, whose SipHash would be most
    /// of a look-up. The hook is public but not documented. If Swift removes it, they use SipHash.
    @usableFromInline package func _rawHashValue(seed: Int) -> Int {
        KeyedHash.of(high, low, seed: seed)
    }

    /// The same bits.
    @inlinable package static func == (left: Self, right: Self) -> Bool {
        left.high == right.high && left.low == right.low
    }

    /// Byte order.
    @inlinable package static func < (left: Self, right: Self) -> Bool {
        left.high != right.high ? left.high < right.high : left.low < right.low
    }
}

/// Names the kind of ``UserID``.
package enum UserKind {}
/// Names the kind of ``ConversationID``.
package enum ConversationKindTag {}
/// Names the kind of ``DeviceID``.
package enum DeviceKind {}
/// Names the kind of ``BlobID``.
package enum BlobKind {}
/// Names the kind of ``ClientMessageID``.
package enum ClientMessageKind {}

/// A user: the hash of the user name under a secret of the cluster.
package typealias UserID = Identifier<UserKind>
/// A conversation: the hash of the pair, or of a group's creator and cid.
package typealias ConversationID = Identifier<ConversationKindTag>
/// One signed-in device of a user.
package typealias DeviceID = Identifier<DeviceKind>
/// One upload: random.
package typealias BlobID = Identifier<BlobKind>
/// A client's own id of a send (`cid`): any UUID, made once per message.
package typealias ClientMessageID = Identifier<ClientMessageKind>

/// Position of an entry in its conversation, dense from 1; 0 is before the first.
package typealias EntrySequence = UInt64
/// Count of displayable messages up to an entry (`m`).
package typealias MessageNumber = UInt64
