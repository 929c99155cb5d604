import Foundation

/// A new file that gets its name only when it is whole. Until then it is hidden beside that name,
/// where the next attempt replaces what a killed one left.
struct PartialFile {
    private let path: String
    private let hidden: String
    private let file: FileHandle

    /// Throws if something is at `path` already, or another process is writing it.
    init(_ path: String) throws {
        let place = URL(fileURLWithPath: path)
        self.path = path
        // Names have at most 255 bytes.
        let name = String(decoding: place.lastPathComponent.utf8.prefix(240), as: UTF8.self)
        hidden = place.deletingLastPathComponent().appending(path: ".\(name).partial").path
        var found = stat()
        guard lstat(path, &found) != 0 else { throw Self.failure(path, EEXIST) }
        let earlier = open(hidden, O_WRONLY | O_NOFOLLOW | O_NONBLOCK)
        if earlier >= 0 {
            defer { close(earlier) }
            guard flock(earlier, LOCK_EX | LOCK_NB) == 0 || errno != EWOULDBLOCK else {
                throw CommandFailure("another command is writing \(path): wait for it, or stop it")
            }
            unlink(hidden)
        }
        let descriptor = open(hidden, O_WRONLY | O_CREAT | O_EXCL, 0o600)
        guard descriptor >= 0 else { throw Self.failure(path, errno) }
        flock(descriptor, LOCK_EX | LOCK_NB)
        file = FileHandle(fileDescriptor: descriptor, closeOnDealloc: true)
    }

    func write(_ bytes: Data) throws { try file.write(contentsOf: bytes) }

    /// Syncs the file and gives it its name, unless another file has taken that name meanwhile.
    func finish() throws {
        try file.synchronize()
        try FileManager.default.moveItem(atPath: hidden, toPath: path)
    }

    func discard() { unlink(hidden) }

    private static func failure(_ path: String, _ code: Int32) -> CommandFailure {
        CommandFailure("\(path) cannot be made: \(String(cString: strerror(code)))")
    }
}
