package import Bytes

/// What makes a message a call. The conversation and the seq of that message name the call.
package struct VoiceCall: Equatable, Portable {
    /// A call rings this long from the time of its message.
    package static let ringMs: Milliseconds = 45_000
    /// A call in a larger group does not ring.
    package static let ringingMembersMax: UInt64 = 16

    /// The caller asks the others' devices to ring. Apply clears it where that is not allowed.
    package var rings: Bool
    /// The caller began with the camera on.
    package var hasVideo: Bool
    /// Nil until somebody has ended it. Only apply sets it.
    package var end: VoiceCallEnd?
    /// With ``end``, the seq of the entry that tells of it. Clients do not get it.
    package var endSeq: EntrySequence = 0

    package init(rings: Bool, hasVideo: Bool, end: VoiceCallEnd? = nil) {
        (self.rings, self.hasVideo, self.end) = (rings, hasVideo, end)
    }

    package init(from reader: inout ByteReader) throws(DecodeError) {
        let start = reader.offset
        let bits = try reader.readByte()
        guard bits < 8 else { throw .invalid(offset: start, what: "call bits") }
        self.init(rings: bits & 1 != 0, hasVideo: bits & 2 != 0)
        guard bits & 4 != 0 else { return }
        endSeq = try reader.readVarint()
        end = try VoiceCallEnd(from: &reader)
    }

    package func write(to writer: inout ByteWriter) {
        let bits: UInt8 = (rings ? 1 : 0) | (hasVideo ? 2 : 0)
        writer.write(end == nil ? bits : bits | 4)
        guard let end else { return }
        writer.write(varint: endSeq)
        end.write(to: &writer)
    }
}

/// How a call went, in the words of the member who ended it.
package struct VoiceCallEnd: Equatable, Portable {
    /// Five people talk at a time, but they can come and go.
    package static let participantsMax = 100
    /// A year, which keeps the number exact in every client.
    package static let lengthMsMax: Milliseconds = 365 * 24 * 3_600_000

    /// 0 if nobody answered.
    package var lengthMs: Milliseconds
    /// Everybody who was in it at some time.
    package var participants: [UserID]

    package init(lengthMs: Milliseconds = 0, participants: [UserID] = []) {
        (self.lengthMs, self.participants) = (lengthMs, participants)
    }

    package init(from reader: inout ByteReader) throws(DecodeError) {
        self.init(lengthMs: try reader.readVarint(), participants: try reader.readIDs())
    }

    package func write(to writer: inout ByteWriter) {
        writer.write(varint: lengthMs)
        writer.write(ids: participants)
    }
}

extension Entry {
    /// Whether it is a call that is neither ended nor erased.
    package var isOpenCall: Bool { liveContent?.call.map { $0.end == nil } ?? false }

    /// Whether it is a call that rang when it began, and is not erased.
    package var isRing: Bool { liveContent?.call?.rings == true }
}
