import Bytes
import Encodings

/// One file of an archive, as the archive's directory describes it.
package struct ZipEntry: Sendable {
    /// The path, with `/` between folders. The archive chose it: never use it as a path on a disk.
    package let name: String
    /// Otherwise it is read in code page 437, as the standard says, although Windows writes the
    /// code page of its own language. The flag for UTF-8 says nothing, since macOS leaves it out.
    package let isNameUTF8: Bool
    /// Bytes after unpacking.
    package private(set) var size: UInt64
    private(set) var packedSize: UInt64
    private(set) var headerOffset: UInt64
    let method: UInt16
    let crc: UInt32
    let isEncrypted: Bool
    /// False for folders, symbolic links and the resource forks of macOS.
    let isFile: Bool

    /// Reads one record of the directory.
    init(from reader: inout ByteReader) throws {
        guard try reader.readFixed(UInt32.self) == ZipRecord.directoryEntry else {
            throw ZipError.damagedDirectory
        }
        _ = try reader.readRaw(4)  // versions
        isEncrypted = try reader.readFixed(UInt16.self) & 1 != 0
        method = try reader.readFixed(UInt16.self)
        _ = try reader.readRaw(4)  // time
        crc = try reader.readFixed(UInt32.self)
        packedSize = UInt64(try reader.readFixed(UInt32.self))
        size = UInt64(try reader.readFixed(UInt32.self))
        let lengths = try (0..<3).map { _ in Int(try reader.readFixed(UInt16.self)) }
        _ = try reader.readRaw(4)  // disk, internal attributes
        let isLink = try reader.readFixed(UInt32.self) >> 28 == 0xA
        headerOffset = UInt64(try reader.readFixed(UInt32.self))
        var spelling = Array(try reader.readRaw(lengths[0]))
        var extra = ByteReader(try reader.readRaw(lengths[1]))
        _ = try reader.readRaw(lengths[2])  // comment
        while extra.remaining >= 4 {
            let kind = try extra.readFixed(UInt16.self)
            let length = Int(try extra.readFixed(UInt16.self))
            var field = ByteReader(try extra.readRaw(min(length, extra.remaining)))
            if kind == ZipRecord.zip64Field {
                if size == ZipRecord.overflow { size = try field.readFixed(UInt64.self) }
                if packedSize == ZipRecord.overflow {
                    packedSize = try field.readFixed(UInt64.self)
                }
                if headerOffset == ZipRecord.overflow {
                    headerOffset = try field.readFixed(UInt64.self)
                }
            } else if kind == ZipRecord.unicodePathField, field.remaining > 5 {
                spelling = Array(try field.readRaw(field.remaining).dropFirst(5))
            }
        }
        // Some programs for Windows separate folders with a backslash.
        spelling.replace([UInt8(ascii: "\\")], with: [UInt8(ascii: "/")])
        let text = String(validating: spelling, as: UTF8.self)
        (name, isNameUTF8) = (try text ?? Charset.codePage437.decode(spelling), text != nil)
        let parts = name.utf8.split(separator: UInt8(ascii: "/"))
        isFile =
            !isLink && !parts.isEmpty && name.utf8.last != UInt8(ascii: "/")
            && !parts.contains { $0.elementsEqual("__MACOSX".utf8) }
    }
}
