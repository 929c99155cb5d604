extension UnsafeRawBufferPointer {
    /// The big-endian integer at `offset`, which must lie inside.
    func number<Value: FixedWidthInteger & BitwiseCopyable>(_: Value.Type, at offset: Int) -> Value
    {
        precondition(offset + MemoryLayout<Value>.size <= count, "a number lies within its packet")
        return Value(bigEndian: loadUnaligned(fromByteOffset: offset, as: Value.self))
    }
}

extension FixedWidthInteger {
    var bigEndianBytes: [UInt8] { withUnsafeBytes(of: bigEndian) { Array($0) } }
}

extension Int {
    /// The next multiple of four.
    var padded: Int { (self + 3) & ~3 }
}
