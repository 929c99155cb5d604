/// A layout of a field that is narrower or other than the usual one of its type.
package struct FieldForm<Value: Portable> {
    let read: (inout ByteReader) throws(DecodeError) -> Value
    var write: (Value, inout ByteWriter) -> Void = { $0.write(to: &$1) }
}

extension FieldForm {
    /// A list of at most `max` values.
    package static func list<Item>(max: Int) -> Self where Value == [Item] {
        Self { reader throws(DecodeError) in try reader.readList(max: max) }
    }

    /// The same for values in a form of their own.
    package static func list<Item>(of form: FieldForm<Item>, max: Int = .max) -> Self
    where Value == [Item] {
        Self { reader throws(DecodeError) in
            var list: [Item] = []
            for _ in 0..<(try reader.readCount(max: min(max, reader.remaining))) {
                list.append(try form.read(&reader))
            }
            return list
        } write: {
            $1.write(varint: UInt64($0.count))
            for item in $0 { form.write(item, &$1) }
        }
    }

    /// A list without a count, which ends the record.
    package static func rest<Item: Portable>() -> Self where Value == [Item] {
        Self { reader throws(DecodeError) in
            var list: [Item] = []
            while reader.remaining > 0 { list.append(try reader.read()) }
            return list
        } write: {
            for item in $0 { item.write(to: &$1) }
        }
    }

    /// A number that is stored as 0 when it is nil.
    package static func zeroForNil<Number: BinaryInteger>(_ form: FieldForm<Number>? = nil) -> Self
    where Value == Number? {
        Self { reader throws(DecodeError) in
            let number = if let form { try form.read(&reader) } else { try Number(from: &reader) }
            return number == 0 ? nil : number
        } write: {
            if let form { form.write($0 ?? 0, &$1) } else { ($0 ?? 0).write(to: &$1) }
        }
    }

    /// A value of which an earlier field has said that it is there.
    package static func unflagged<Item: Portable>() -> Self where Value == Item? {
        Self { reader throws(DecodeError) in
            try Item(from: &reader)
        } write: {
            $0?.write(to: &$1)
        }
    }

    /// A value without a flag, which is absent if the record ends before it.
    package static func last<Item: Portable>() -> Self where Value == Item? {
        Self { reader throws(DecodeError) in
            reader.remaining > 0 ? try Item(from: &reader) : nil
        } write: {
            $0?.write(to: &$1)
        }
    }
}

extension FieldForm where Value: FixedWidthInteger & BitwiseCopyable {
    /// All bytes of the number, little endian.
    package static var fixed: Self {
        Self { reader throws(DecodeError) in
            try reader.readFixed()
        } write: {
            $1.write(fixed: $0)
        }
    }

    /// A number up to `max`.
    package static func number(max: Int) -> Self {
        Self { reader throws(DecodeError) in Value(try reader.readCount(max: max)) }
    }
}

extension FieldForm<UInt64> {
    /// A number that can go on counting without an overflow.
    package static var counter: Self {
        Self { reader throws(DecodeError) in try reader.readCounter() }
    }

    /// A number that ends the record, and is left out when it is 0.
    package static var trailing: Self {
        Self { reader throws(DecodeError) in
            reader.remaining > 0 ? try reader.readAboveZero() : 0
        } write: {
            if $0 > 0 { $1.write(varint: $0) }
        }
    }
}

extension FieldForm<[UInt8]> {
    /// So many bytes, without their count.
    package static func raw(_ count: Int) -> Self {
        Self { reader throws(DecodeError) in
            [UInt8](try reader.readRaw(count))
        } write: {
            $1.write(raw: $0)
        }
    }
}
