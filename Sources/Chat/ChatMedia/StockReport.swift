package import Bytes

/// What a node tells the planner while files are spread.
package struct StockReport: Equatable, PortableRecord {
    /// Files that a node should have and has not.
    package struct Lack: Equatable, PortableRecord {
        package var files: UInt64 = 0
        package var bytes: UInt64 = 0

        package init(files: UInt64 = 0, bytes: UInt64 = 0) {
            (self.files, self.bytes) = (files, bytes)
        }

        package static var blank: Self { Self() }

        package mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
            try coder.fields(&files, &bytes)
        }
    }

    /// The map that ``lacks`` speaks of.
    package var epoch: UInt64
    /// What its files take, plus its room for more.
    package var capacityBytes: UInt64
    /// Bytes of the copies that it will drop.
    package var surplusBytes: UInt64
    /// For each replica set; empty until the node has compared its files under this map.
    package var lacks: [Lack]

    package init(epoch: UInt64, capacityBytes: UInt64, surplusBytes: UInt64, lacks: [Lack]) {
        (self.epoch, self.lacks) = (epoch, lacks)
        (self.capacityBytes, self.surplusBytes) = (capacityBytes, surplusBytes)
    }

    package static var blank: Self { Self(epoch: 0, capacityBytes: 0, surplusBytes: 0, lacks: []) }

    package mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        try coder.field(&epoch, as: .counter)
        try coder.fields(&capacityBytes, &surplusBytes, &lacks)
    }
}
