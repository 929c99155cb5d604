/// Memory for a buffer that is mostly small, and now and then has megabytes.
///
/// Large ones come from the kernel. Once glibc's allocator has seen a large buffer freed, it keeps
/// the next ones for the thread that took them, and a process can grow to twice its budget.
package enum BufferMemory {
    private static let mappedBytesMin: Int = 1 << 20

    /// Takes `bytes`, uninitialised.
    @inline(__always)
    package static func allocate(_ bytes: Int, alignment: Int) -> UnsafeMutableRawPointer {
        bytes < mappedBytesMin
            ? .allocate(byteCount: bytes, alignment: alignment) : PageMemory.allocate(bytes)
    }

    /// Gives back what was taken for `bytes`.
    @inline(__always)
    package static func free(_ memory: UnsafeMutableRawPointer, _ bytes: Int) {
        if bytes < mappedBytesMin { memory.deallocate() } else { PageMemory.free(memory, bytes) }
    }
}
