import Platform
import Synchronization

/// Hands out the segments of a cache, from one stretch of memory that is as large as its budget.
///
/// A reader that fills a new page waits for the kernel, so the stretch keeps what it has touched.
/// Segments beyond it, which slow readers can cause, go back to the kernel at once.
final class SegmentStock: Sendable {
    private struct State {
        var untouched: UInt
        var free: [UInt] = []
        /// The first so many of them have no memory behind them.
        var releasedCount: Int = 0
    }

    /// The size of a segment, unless one block needs more.
    let segmentBytes: Int
    private let stretch: Range<UInt>
    private let state: Mutex<State>

    init(budgetBytes: Int, segmentBytes: Int) {
        self.segmentBytes = segmentBytes
        let bytes = budgetBytes - budgetBytes % segmentBytes
        let memory = PageMemory.reserve(bytes)
        let start = UInt(bitPattern: memory)
        stretch = start..<start + UInt(memory == nil ? 0 : bytes)
        state = Mutex(State(untouched: start))
    }

    deinit {
        guard let memory = UnsafeMutableRawPointer(bitPattern: stretch.lowerBound) else { return }
        PageMemory.free(memory, stretch.count)
    }

    /// An empty segment of at least `bytes`.
    func take(_ bytes: Int) -> CacheSegment {
        if bytes > segmentBytes {
            releaseFree()
            return CacheSegment(capacity: bytes)
        }
        let address: UInt? = state.withLock { state in
            if let address = state.free.popLast() {
                state.releasedCount = min(state.releasedCount, state.free.count)
                return address
            }
            guard stretch.contains(state.untouched) else { return nil }
            defer { state.untouched += UInt(segmentBytes) }
            return state.untouched
        }
        return CacheSegment(
            capacity: segmentBytes, at: address.flatMap(UnsafeMutableRawPointer.init(bitPattern:)))
    }

    /// Large blocks lie beyond the stretch, so what they have pushed out of it goes to the kernel.
    private func releaseFree() {
        state.withLock { state in
            for address in state.free[state.releasedCount...] {
                guard let memory = UnsafeMutableRawPointer(bitPattern: address) else { continue }
                PageMemory.release(memory, segmentBytes)
            }
            state.releasedCount = state.free.count
        }
    }

    /// Takes back a segment at which nobody looks any more.
    func giveBack(_ segment: CacheSegment) {
        let address = segment.address
        guard stretch.contains(address) else { return segment.deallocate() }
        state.withLock { $0.free.append(address) }
    }
}
