import Glibc

/// Files of a line or two that tell who runs something, or prove it.
package enum SmallFile {
    private static let bytesMax = 1_024

    /// The text of a regular file that is no link and belongs to `user`, if one is named; nil when
    /// it is not so.
    package static func text(_ path: String, ownedBy user: UInt32?) -> String? {
        // Without O_NONBLOCK a pipe under that name would hold the caller up.
        let descriptor = open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC)
        guard descriptor >= 0 else { return nil }
        defer { close(descriptor) }
        var status = stat()
        guard fstat(descriptor, &status) == 0, status.st_mode & S_IFMT == S_IFREG,
            user == nil || user == status.st_uid
        else { return nil }
        var bytes = [UInt8](repeating: 0, count: bytesMax)
        let count = read(descriptor, &bytes, bytes.count)
        return count < 0 ? nil : String(decoding: bytes[..<count], as: UTF8.self)
    }
}
