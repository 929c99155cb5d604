import Bytes

/// The first record of a log segment. It links the segment to the one before.
///
/// A segment without a valid header is not part of the log. Recovery therefore writes the header of
/// a new segment last, after the records that it carries over are durable.
///
/// Layout: docs/formats/record-log.md.
package struct SegmentHeader: Equatable {
    static let version: UInt32 = 1
    static let fixedBytes = 40

    var segment: UInt64
    package var previous: UInt64
    package var previousEnd: UInt64
    package var first: UInt64

    /// The payload, with the owner's bytes behind.
    func encode(owner: [UInt8]) -> [UInt8] {
        var writer = ByteWriter(capacity: Self.fixedBytes + owner.count)
        writer.write(fixed: Self.version)
        writer.write(fixed: 0 as UInt32)
        for field in [segment, previous, previousEnd, first] { writer.write(fixed: field) }
        writer.write(raw: owner)
        return writer.bytes
    }
}

extension SegmentHeader {
    /// Reads a payload; nil when it is not one of this version.
    package init?(_ payload: UnsafeRawBufferPointer) {
        var reader = ByteReader(payload)
        do {
            guard try reader.readFixed(UInt32.self) == Self.version,
                try reader.readFixed(UInt32.self) == 0
            else { return nil }
            segment = try reader.readFixed()
            previous = try reader.readFixed()
            previousEnd = try reader.readFixed()
            first = try reader.readFixed()
        } catch {
            return nil
        }
        // The id of a chain only falls towards its start, and a segment has a header at least.
        guard segment > previous, first <= segment, (previous == 0) == (previousEnd == 0)
        else { return nil }
    }

    /// The owner's bytes in a valid payload.
    package static func owner(in payload: UnsafeRawBufferPointer) -> UnsafeRawBufferPointer {
        UnsafeRawBufferPointer(rebasing: payload[fixedBytes...])
    }
}

/// Names of segment files.
enum SegmentName {
    /// `NNNNNNNNNNNNNNNN.log`, the id in 16 hexadecimal digits.
    static func name(_ id: UInt64) -> String {
        Hex.encode(word: id) + ".log"
    }

    /// The id that a file name stands for; nil when it is not a segment's.
    static func id(_ name: String) -> UInt64? {
        guard name.utf8.count == 20, name.hasSuffix(".log"),
            let id = UInt64(name.prefix(16), radix: 16), Self.name(id) == name, id > 0
        else { return nil }
        return id
    }
}
