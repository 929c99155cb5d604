/// A field of `magpie.proto`: its number, and its name in JSON.
struct WireField {
    let number: UInt8
    let name: StaticString

    /// - Precondition: the number is below 16, so that the field's key is one byte.
    @inline(__always)
    init(_ number: UInt8, _ name: StaticString) {
        self.number = number
        self.name = name
    }
}
