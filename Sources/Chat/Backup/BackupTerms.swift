import Bytes
import ChatModel

/// The settings of a server that `magpie backup` follows, and the server's line of history.
package struct BackupTerms: Equatable, Sendable {
    /// The setting `backupsKept`.
    package var kept = 7
    /// So much of the data's disk must stay free.
    package var reserveBytes: UInt64 = 1_000_000_000
    /// Where nightly backups go; empty when they are off.
    package var nightlyPlace = ""
    /// The origin that a backup would have now; nil until the server has filled it in.
    package var origin: Origin?

    package init() {}

    init(from reader: inout ByteReader) throws(DecodeError) {
        (kept, reserveBytes) = (try reader.readCount(), try reader.readCounter())
        nightlyPlace = try reader.readText()
        origin = try reader.readFlag() ? try Origin(from: &reader) : nil
    }

    func write(to writer: inout ByteWriter) {
        writer.write(varint: UInt64(kept))
        writer.write(varint: reserveBytes)
        writer.write(text: nightlyPlace)
        writer.write(flag: origin != nil)
        origin?.write(to: &writer)
    }
}
