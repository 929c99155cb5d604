private import CZstd
import Synchronization

/// Writes zstd frames through the system's libzstd. For one thread at a time.
final class ZstdCompressor {
    /// Blocks are small, so higher levels take longer and save next to nothing.
    private static let level: Int32 = 1

    private let context: OpaquePointer? = ZSTD_createCCtx()

    deinit { ZSTD_freeCCtx(context) }

    /// Writes one frame of `first` followed by `second`, each with Huffman codes of its own.
    /// Returns the size of the frame, or nil when it does not fit.
    ///
    /// A code for each field would take as much space as it saves.
    func compress(
        _ first: UnsafeRawBufferPointer, _ second: UnsafeRawBufferPointer,
        into target: UnsafeMutableRawBufferPointer
    ) -> Int? {
        guard let context else { return nil }
        ZSTD_CCtx_reset(context, ZSTD_reset_session_only)
        ZSTD_CCtx_setParameter(context, ZSTD_c_compressionLevel, Self.level)
        ZSTD_CCtx_setPledgedSrcSize(context, UInt64(first.count + second.count))
        var output = ZSTD_outBuffer(dst: target.baseAddress, size: target.count, pos: 0)
        func write(_ part: UnsafeRawBufferPointer, _ end: ZSTD_EndDirective) -> Bool {
            var input = ZSTD_inBuffer(src: part.baseAddress, size: part.count, pos: 0)
            let unwritten = ZSTD_compressStream2(context, &output, &input, end)
            return unwritten == 0 && input.pos == input.size
        }
        guard first.isEmpty || write(first, ZSTD_e_flush), write(second, ZSTD_e_end) else {
            return nil
        }
        return output.pos
    }
}

/// Reads zstd frames. Any thread.
enum ZstdDecompressor {
    /// The addresses of contexts that nobody uses: at most one for each thread that reads. A new
    /// context asks the processor for its features, which is slow in a virtual machine.
    private static let idle: Mutex<[UInt]> = Mutex([])

    /// Expands `source` into exactly `target.count` bytes; false when the bytes are not that.
    static func decompress(
        _ source: UnsafeRawBufferPointer, into target: UnsafeMutableRawBufferPointer
    ) -> Bool {
        let known = idle.withLock { $0.popLast() }.flatMap { OpaquePointer(bitPattern: $0) }
        guard let context = known ?? ZSTD_createDCtx() else {
            preconditionFailure("there is memory for a zstd context")
        }
        let address = UInt(bitPattern: context)
        defer { idle.withLock { $0.append(address) } }
        let written = ZSTD_decompressDCtx(
            context, target.baseAddress, target.count, source.baseAddress, source.count)
        return written == target.count
    }
}
