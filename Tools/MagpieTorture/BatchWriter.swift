import LSMTree
import MagpieStore
import Platform
import Synchronization

/// Keeps several batches under way, and reports each as soon as the store acknowledges it.
final class BatchWriter: Sendable {
    private static let windowMax: UInt64 = 64

    private let committer: Committer
    private let reporter: Reporter
    private let acknowledger: any Lane = ThreadScheduler().lane("acknowledger")
    private let hasReportedFull: Atomic<Bool> = Atomic(false)

    init(_ store: Store, _ reporter: Reporter) {
        committer = store.committer
        self.reporter = reporter
    }

    func submit(_ number: UInt64, _ rows: WriteBatch) {
        reporter.say(.submitted(number))
        let ticket = withRoom { try committer.submit(StoreBatchFormat.encode(rows)) }
        acknowledger.submit { [self] in
            withRoom { try committer.wait(for: ticket) }
            reporter.say(.acknowledged(number))
        }
        if ticket >= Self.windowMax {
            withRoom { try committer.wait(for: ticket + 1 - Self.windowMax) }
        }
    }

    /// Returns when all batches are reported as acknowledged.
    func drain() {
        let latch = Latch()
        acknowledger.submit(latch.countDown)
        latch.wait()
    }

    /// Repeats a call while the disk is full. Only the judging process can make room.
    private func withRoom<Value>(_ call: () throws -> Value) -> Value {
        while true {
            do {
                return try call()
            } catch let error as StoreError where error.code == .diskFull {
                if !hasReportedFull.exchange(true, ordering: .relaxed) { reporter.say(.full) }
                Blocking.pause(.milliseconds(20))
            } catch {
                reporter.refuse("\(error)")
            }
        }
    }
}
