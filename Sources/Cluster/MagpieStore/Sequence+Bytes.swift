extension Sequence<UInt8> {
    /// Lends the bytes to `body`, and copies them only if they are not contiguous.
    @inlinable
    func withBytes<Value>(_ body: (UnsafeRawBufferPointer) -> Value) -> Value {
        withContiguousStorageIfAvailable { body(UnsafeRawBufferPointer($0)) }
            ?? Array(self).withUnsafeBytes(body)
    }
}
