/// Why an export cannot be read.
package struct ImportError: Error, Equatable, Sendable, CustomStringConvertible {
    /// What is wrong and what to do, in whole sentences.
    package let description: String

    init(_ description: String) {
        self.description = description
    }

    /// Runs `body`, and names `path` in the error of a disk or an archive.
    static func reading<Value>(_ path: String, _ body: () throws -> Value) throws -> Value {
        do {
            return try body()
        } catch {
            throw error as? ImportError ?? ImportError("Cannot read \(path): \(error)")
        }
    }
}
