import Platform
import Synchronization

/// The memory of a flushed memtable, kept for the next ones. Fresh pages would each cost apply a
/// page fault, and giving them back interrupts every thread of the process.
final class SpareChunks: Sendable {
    private let addresses = Mutex<[UInt]>([])
    private let countMax: Int

    /// Keeps at most `bytesMax`.
    init(bytesMax: Int) { countMax = bytesMax / Arena.chunkBytes }

    deinit {
        while let chunk = takeSpare() { PageMemory.free(chunk, Arena.chunkBytes) }
    }

    /// Memory for one chunk or several neighbouring ones, uninitialised.
    func take(_ bytes: Int) -> UnsafeMutableRawPointer {
        (bytes == Arena.chunkBytes ? takeSpare() : nil) ?? PageMemory.allocate(bytes)
    }

    /// Takes back what ``take(_:)`` gave, once nobody reads it.
    func giveBack(_ memory: UnsafeMutableRawPointer, _ bytes: Int) {
        let address = UInt(bitPattern: memory)
        let isKept = addresses.withLock { addresses in
            guard bytes == Arena.chunkBytes, addresses.count < countMax else { return false }
            addresses.append(address)
            return true
        }
        if !isKept { PageMemory.free(memory, bytes) }
    }

    private func takeSpare() -> UnsafeMutableRawPointer? {
        addresses.withLock { $0.popLast() }.flatMap(UnsafeMutableRawPointer.init(bitPattern:))
    }
}
