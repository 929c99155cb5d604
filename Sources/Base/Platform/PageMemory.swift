import Glibc

/// Memory in whole pages from the kernel, for pieces that are large and live long: freed, they
/// leave the process at once. An allocator would keep them for whoever asks next on that thread.
package enum PageMemory {
    /// Takes `bytes`, which are zero; traps when there is no memory, as an allocator does.
    package static func allocate(_ bytes: Int) -> UnsafeMutableRawPointer {
        let memory = mmap(
            nil, bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0)
        guard let memory, memory != MAP_FAILED else {
            preconditionFailure("no memory for \(bytes) bytes")
        }
        return memory
    }

    /// Reserves addresses whose memory comes only once it is touched. Nil if the process may not
    /// have so many addresses.
    package static func reserve(_ bytes: Int) -> UnsafeMutableRawPointer? {
        let memory = mmap(
            nil, bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0)
        guard let memory, memory != MAP_FAILED else { return nil }
        // The first touch of a huge page can take milliseconds, above all in a virtual machine.
        madvise(memory, bytes, MADV_NOHUGEPAGE)
        return memory
    }

    /// Gives back the memory behind whole pages, and keeps their addresses.
    package static func release(_ memory: UnsafeMutableRawPointer, _ bytes: Int) {
        // Where pages are larger than 4 KiB, a call for a part of one must not take its neighbours.
        let page = UInt(getpagesize())
        guard UInt(bitPattern: memory) % page == 0, UInt(bytes) % page == 0 else { return }
        madvise(memory, bytes, MADV_DONTNEED)
    }

    /// Gives back all that was taken or reserved for `bytes`. Where the kernel cannot, because a
    /// process may have so many mappings, at least the memory behind them.
    package static func free(_ memory: UnsafeMutableRawPointer, _ bytes: Int) {
        if munmap(memory, bytes) == 0 { return }
        let result = madvise(memory, bytes, MADV_DONTNEED)
        precondition(result == 0, "pages are given back as they were taken")
    }
}
