/// What the C interfaces of LevelDB and RocksDB have in common.
///
/// Writers and cursors stay separate, so that measured loops call each library directly.
protocol CEngine: StorageEngine {
    /// The library's name, for errors.
    static var library: String { get }
    /// Frees memory that the library allocated.
    static func free(_ pointer: UnsafeMutableRawPointer)
}

extension CEngine {
    /// Calls a C function that reports failure through a message, and throws that message.
    @inline(__always)
    static func checked<Value>(
        _ body: (UnsafeMutablePointer<UnsafeMutablePointer<CChar>?>) -> Value
    ) throws -> Value {
        var message: UnsafeMutablePointer<CChar>?
        let value = body(&message)
        if let message {
            defer { free(message) }
            throw EngineError("\(library): \(String(cString: message))")
        }
        return value
    }

    static func orThrow(_ handle: OpaquePointer?) throws -> OpaquePointer {
        guard let handle else { throw EngineError("\(library): no memory") }
        return handle
    }

    func containsChatRow(_ key: UnsafeRawBufferPointer) throws -> Bool { try get(key) != nil }
    func drain() {}
}

extension UnsafeRawBufferPointer {
    /// The bytes as C functions take them.
    @inline(__always)
    var chars: UnsafePointer<CChar>? { baseAddress?.assumingMemoryBound(to: CChar.self) }
}
