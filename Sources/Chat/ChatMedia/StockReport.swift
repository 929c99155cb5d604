import Bytes

/// What a node tells the planner while files are spread.
package struct StockReport: Equatable, Sendable {
    /// Files that a node should have and has not.
    package struct Lack: Equatable, Sendable {
        /// How many.
        package var files: UInt64 = 0
        /// Their bytes.
        package var bytes: UInt64 = 0

        package init(files: UInt64 = 0, bytes: UInt64 = 0) {
            (self.files, self.bytes) = (files, bytes)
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

    init(from reader: inout ByteReader) throws(DecodeError) {
        self.init(
            epoch: try reader.readCounter(), capacityBytes: try reader.readVarint(),
            surplusBytes: try reader.readVarint(), lacks: [])
        for _ in 0..<(try reader.readCount(max: reader.remaining / 2)) {
            lacks.append(Lack(files: try reader.readVarint(), bytes: try reader.readVarint()))
        }
    }

    func write(to writer: inout ByteWriter) {
        for number in [epoch, capacityBytes, surplusBytes, UInt64(lacks.count)]
            + lacks.flatMap({ [$0.files, $0.bytes] })
        {
            writer.write(varint: number)
        }
    }
}
