package import Bytes
import ChatModel

/// The settings of a server that `magpie backup` follows, and the server's line of history.
package struct BackupTerms: Equatable, PortableRecord {
    /// The setting `backupsKept`.
    package var kept = 7
    /// So much of the data's disk must stay free.
    package var reserveBytes: UInt64 = 1_000_000_000
    /// Where nightly backups go; empty when they are off.
    package var nightlyPlace = ""
    /// The origin that a backup would have now; nil until the server has filled it in.
    package var origin: Origin?

    package init() {}

    package static var blank: Self { Self() }

    package mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        try coder.field(&kept)
        try coder.field(&reserveBytes, as: .counter)
        try coder.fields(&nightlyPlace, &origin)
    }
}
