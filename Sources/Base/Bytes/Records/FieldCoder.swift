/// A struct that lists its fields once, for reading, for writing and for the dump tool:
///
///     mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
///         try coder.field("sender", &sender)
///         try coder.field("atMs", &atMs, shown: \.asTime)
///     }
package protocol PortableRecord: Portable, FieldRecord {
    /// Any value. Reading overwrites the fields that the bytes have.
    static var blank: Self { get }
    /// Passes each field to the coder, in the order of the bytes.
    mutating func code(_ coder: inout FieldCoder) throws(DecodeError)
}

extension PortableRecord {
    package init(from reader: inout ByteReader) throws(DecodeError) {
        var coder = FieldCoder(task: .read, reader: reader)
        self = .blank
        try code(&coder)
        reader = coder.reader
    }

    package func write(to writer: inout ByteWriter) {
        var (coder, copy) = (FieldCoder(task: .write), self)
        swap(&coder.writer, &writer)
        try? copy.code(&coder)
        swap(&coder.writer, &writer)
    }

    package var fields: RowFields {
        var (coder, copy) = (FieldCoder(task: .show), self)
        try? copy.code(&coder)
        return coder.shown
    }
}

/// Reads, writes or shows the fields of a ``PortableRecord``. Only reading throws. Dumps show the
/// fields that have a name, and those names never change.
package struct FieldCoder {
    fileprivate enum Task { case read, write, show }

    fileprivate let task: Task
    fileprivate var reader: ByteReader = ByteReader(UnsafeRawBufferPointer(start: nil, count: 0))
    fileprivate var writer: ByteWriter = ByteWriter(capacity: 0)
    fileprivate var shown: RowFields = RowFields()

    /// A field that dumps do not show. Without a form it has the usual layout of its type.
    package mutating func field<Value: Portable>(
        _ value: inout Value, as form: FieldForm<Value>? = nil
    ) throws(DecodeError) {
        switch task {
        case .read: value = if let form { try form.read(&reader) } else { try Value(from: &reader) }
        case .write: if let form { form.write(value, &writer) } else { value.write(to: &writer) }
        case .show: break
        }
    }

    /// Two such fields.
    package mutating func fields(_ first: inout some Portable, _ second: inout some Portable)
        throws(DecodeError)
    {
        try field(&first)
        try field(&second)
    }

    /// Three such fields.
    package mutating func fields(
        _ first: inout some Portable, _ second: inout some Portable, _ third: inout some Portable
    ) throws(DecodeError) {
        try fields(&first, &second)
        try field(&third)
    }

    /// A field that dumps show in its own way. Text and bytes must say whether they are plain,
    /// people's text or secret.
    package mutating func field<Value: Portable>(
        _ name: String, _ value: inout Value, as form: FieldForm<Value>? = nil,
        shown: (Value) -> RowField?
    ) throws(DecodeError) {
        try field(&value, as: form)
        show([name: shown(value)])
    }

    /// A field that dumps show as it is.
    package mutating func field<Value: Portable & FieldConvertible>(
        _ name: String, _ value: inout Value, as form: FieldForm<Value>? = nil
    ) throws(DecodeError) {
        // A key path with a generic root would be built anew at each call.
        try field(name, &value, as: form) { $0.asField }
    }

    /// A field that dumps show unless it is nil.
    package mutating func field<Value: Portable & FieldConvertible>(
        _ name: String, _ value: inout Value?, as form: FieldForm<Value?>? = nil
    ) throws(DecodeError) {
        try field(name, &value, as: form) { $0?.asField }
    }

    /// Adds to a dump what follows from the fields, or is stored in another place.
    package mutating func show(_ fields: @autoclosure () -> RowFields) {
        if task == .show { shown = shown.adding(fields()) }
    }

    /// Whether the record has more fields. Those that a later release has added stand at the end,
    /// and are written only if they are `needed`, so that older records keep their bytes.
    package func goesOn(if needed: Bool) -> Bool {
        task == .read ? reader.remaining > 0 : needed || task == .show
    }

    /// Refuses bytes whose fields contradict each other.
    package func require(_ isValid: @autoclosure () -> Bool, _ what: String) throws(DecodeError) {
        if task == .read, !isValid() { throw .invalid(offset: reader.offset, what: what) }
    }
}
