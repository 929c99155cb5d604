import Glibc

/// Lets a thread that must not wait for the disk, such as an event loop, try a query of rows. The
/// query fails at the first block that no cache holds, and the caller leaves it to a lane.
package enum MemoryOnly {
    private static let key: pthread_key_t = {
        var key = pthread_key_t()
        precondition(pthread_key_create(&key, nil) == 0, "the system gives a key for threads")
        return key
    }()

    /// What `query` returns; nil if it throws, or if it has wanted the disk and gone on without.
    package static func attempt<Value>(_ query: () throws -> Value) -> Value? {
        var hasWantedDisk = false
        let value: Value? = withUnsafeMutablePointer(to: &hasWantedDisk) {
            let outer = pthread_getspecific(key)
            pthread_setspecific(key, $0)
            defer { pthread_setspecific(key, outer) }
            do { return .some(try query()) } catch { return nil }
        }
        return hasWantedDisk ? nil : value
    }

    /// Throws within an ``attempt(_:)``. Whoever reads a block from its file calls it first.
    package static func requireDisk(for file: some File) throws(DiskError) {
        guard let hasWantedDisk = pthread_getspecific(key) else { return }
        hasWantedDisk.storeBytes(of: true, as: Bool.self)
        throw DiskError(.system(EWOULDBLOCK), "read", file.path)
    }
}
