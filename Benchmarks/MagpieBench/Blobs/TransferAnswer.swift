import Glibc

/// Reads and checks the answer to a ``Transfer``, as its bytes arrive.
struct TransferAnswer {
    private static let headBytesMax = 4_096
    private static let lengthField = "\r\ncontent-length:"

    let transfer: Transfer
    /// The body of an upload's answer. That of a download is not kept.
    private(set) var body: [UInt8] = []
    private let files: NumberedFiles
    private let checksEveryByte: Bool
    private var head: [UInt8] = []
    /// The body's length, once the head is whole.
    private var length: Int?
    private var received = 0

    /// The status, and a download's length and stamp, are checked in any case.
    init(to transfer: Transfer, of files: NumberedFiles, checksEveryByte: Bool) {
        self.transfer = transfer
        self.files = files
        self.checksEveryByte = checksEveryByte
    }

    var isWhole: Bool { received == length }

    /// Takes the next bytes, and throws if they are not the expected ones.
    mutating func take(_ bytes: UnsafeRawBufferPointer) throws(EngineError) {
        let start = length == nil ? try takeHead(bytes) : 0
        guard let length, let base = bytes.baseAddress else { return }
        let count = bytes.count - start
        defer { received += count }
        guard received + count <= length else { throw EngineError("an answer is too long") }
        if transfer.isUpload { return body += UnsafeRawBufferPointer(rebasing: bytes[start...]) }
        func matches(_ part: [UInt8], at offset: Int) -> Bool {
            let (from, to) = (max(received, offset), min(received + count, offset + part.count))
            return from >= to
                || part[(from - offset)...].withUnsafeBytes { expected in
                    expected.baseAddress.map {
                        memcmp($0, base + start + from - received, to - from)
                    }
                } == 0
        }
        guard matches(transfer.stamp, at: 0),
            !checksEveryByte || matches(files.rest, at: NumberedFiles.stampBytes)
        else { throw EngineError("file \(transfer.number) came back with other bytes") }
    }

    /// Returns how many of the bytes belong to the head.
    private mutating func takeHead(_ bytes: UnsafeRawBufferPointer) throws(EngineError) -> Int {
        let before = head.count
        head += UnsafeRawBufferPointer(rebasing: bytes.prefix(Self.headBytesMax - before))
        guard let (status, length, end) = Self.parse(head + [0]) else {
            if head.count == Self.headBytesMax { throw EngineError("an answer is no HTTP") }
            return bytes.count
        }
        guard let length, transfer.isUpload ? status == 201 : status == 200 && length == files.bytes
        else {
            let text = String(decoding: head.prefix(status < 300 ? end : head.count), as: UTF8.self)
            throw EngineError("an unexpected answer for file \(transfer.number):\n\(text)")
        }
        self.length = length
        return end - before
    }

    /// Reads a head from a C string; nil until it is whole.
    private static func parse(_ bytes: UnsafeRawPointer) -> (status: Int, length: Int?, end: Int)? {
        let text = bytes.assumingMemoryBound(to: CChar.self)
        guard let end = strstr(text, "\r\n\r\n"), let blank = strchr(text, 0x20) else { return nil }
        var length: Int?
        var next = strchr(text, 0x0D)
        let nameBytes = lengthField.utf8.count
        while let line = next, line < end, length == nil {
            if strncasecmp(line, lengthField, nameBytes) == 0 { length = atol(line + nameBytes) }
            next = strchr(line + 1, 0x0D)
        }
        return (atol(blank), length, UnsafePointer(end) - text + 4)
    }
}
