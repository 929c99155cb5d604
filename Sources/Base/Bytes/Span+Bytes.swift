extension Span<UInt8> {
    /// Whether the bytes are well-formed UTF-8.
    package var isUTF8: Bool {
        do {
            _ = try UTF8Span(validating: self)
            return true
        } catch {
            return false
        }
    }

    /// The bytes as text; nil unless they are well-formed UTF-8.
    package var text: String? {
        do { return String(copying: try UTF8Span(validating: self)) } catch { return nil }
    }

    /// A copy of the bytes.
    package var array: [UInt8] { withUnsafeBufferPointer { [UInt8]($0) } }

    /// The little-endian integer at `offset`, which must lie inside.
    @inlinable @inline(__always)
    package func load<Value: FixedWidthInteger & BitwiseCopyable>(
        _ type: Value.Type, at offset: Int
    ) -> Value {
        Value(littleEndian: bytes.unsafeLoadUnaligned(fromByteOffset: offset, as: type))
    }

    /// Whether both have the same bytes.
    @inlinable @inline(__always)
    package func equals(_ other: Span<UInt8>) -> Bool {
        count == other.count
            && withUnsafeBytes { own in other.withUnsafeBytes { OrderedKey.compare(own, $0) == 0 } }
    }
}

extension StaticString {
    /// Lends the UTF-8.
    @inlinable @inline(__always)
    package func withBytes<Value>(_ body: (Span<UInt8>) -> Value) -> Value {
        let units = UnsafeBufferPointer(start: utf8Start, count: utf8CodeUnitCount)
        return body(units.span)
    }
}
