package import ChatModel
import Synchronization

/// How many bytes of files a user may have. The rows count what is stored; this adds what uploads
/// on this node have reserved.
package final class MediaQuota: Sendable {
    /// Bytes that an upload under way may take.
    package final class Reservation: Sendable {
        package let user: UserID
        private let quota: MediaQuota
        /// What the user had stored when the upload began.
        private let storedBytes: UInt64
        /// Nil once it is released.
        private let bytes = Mutex<UInt64?>(0)

        /// One of no bytes yet.
        package init(_ quota: MediaQuota, for user: UserID, storedBytes: UInt64) {
            self.quota = quota
            self.user = user
            self.storedBytes = storedBytes
        }

        deinit { release() }

        /// Reserves up to `total` bytes in all, or throws.
        package func grow(to total: UInt64) throws(ServiceError) {
            try bytes.withLock { (bytes) throws(ServiceError) in
                guard let before = bytes, total > before else { return }
                try quota.reserved.withLock { (reserved) throws(ServiceError) in
                    let others = reserved[user, default: 0] - before
                    try quota.check(total, beside: storedBytes + others)
                    reserved[user] = others + total
                }
                bytes = total
            }
        }

        /// Gives the reserved bytes back. Further calls do nothing.
        package func release() {
            guard let count = bytes.withLock({ $0.take() }), count > 0 else { return }
            quota.reserved.withLock { reserved in
                let left = reserved[user, default: count] - count
                reserved[user] = left == 0 ? nil : left
            }
        }
    }

    /// Nil: there is none.
    package var limit: UInt64? { rules.strictest.userQuota }
    /// The size of the largest upload.
    package var fileBytesMax: UInt64 { rules.strictest.fileBytes }
    private let rules: RulesInForce
    private let reserved = Mutex<[UserID: UInt64]>([:])

    init(rules: RulesInForce) { self.rules = rules }

    /// Throws unless a file fits beside what its user has.
    package func check(_ bytes: UInt64, beside taken: UInt64) throws(ServiceError) {
        guard let limit, taken + bytes > limit else { return }
        throw ServiceError(
            .quotaExceeded,
            "you may store \(limit >> 20) MiB of files, and \((limit - min(limit, taken)) >> 20) "
                + "MiB are left. Erase messages with files: their space is back within half an "
                + "hour. Uploads that are unfinished or were never sent count too, for a day or "
                + "until they are cancelled")
    }
}
