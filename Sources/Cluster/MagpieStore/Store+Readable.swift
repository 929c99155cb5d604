import Bytes

extension Store {
    /// What rows can be read from: a store, a snapshot or a transaction.
    public protocol Readable {
        /// The value of a key, or nil if it has none.
        func get(_ key: some Sequence<UInt8>) throws(StoreError) -> [UInt8]?

        /// The rows from `lower` up to but excluding `upper`, or up to the last row if that is nil.
        func rows(from lower: [UInt8], to upper: [UInt8]?, reversed: Bool) throws(StoreError)
            -> Cursor
    }
}

extension Store: Store.Readable {}

extension Store.Readable {
    /// The rows from `lower` up to but excluding `upper`. Without a bound, that end is open.
    public func rows(
        from lower: some Sequence<UInt8> = [UInt8](),
        to upper: (some Sequence<UInt8>)? = [UInt8]?.none, reversed: Bool = false
    ) throws(StoreError) -> Store.Cursor {
        try rows(from: [UInt8](lower), to: upper.map { [UInt8]($0) }, reversed: reversed)
    }

    /// The same for `to: nil`, from which no type of sequence can be inferred.
    public func rows(
        from lower: some Sequence<UInt8> = [UInt8](), to upper: [UInt8]?, reversed: Bool = false
    ) throws(StoreError) -> Store.Cursor {
        try rows(from: [UInt8](lower), to: upper, reversed: reversed)
    }

    /// The rows whose keys begin with `prefix`.
    public func rows(prefix: some Sequence<UInt8>, reversed: Bool = false) throws(StoreError)
        -> Store.Cursor
    {
        let prefix = [UInt8](prefix)
        return try rows(
            from: prefix, to: OrderedKey.successor(ofPrefix: prefix), reversed: reversed)
    }
}
