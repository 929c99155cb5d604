package import Bytes

/// A change to the second factor of an account.
///
/// Apply does no cryptography, so the node has compared the code. It proposes wrong codes too: only
/// the log can count the tries of all nodes, and use a code up once.
package enum SecondFactorChange: Equatable, Sendable {
    /// What a node has made of a typed code.
    package enum Proof: Equatable, Sendable {
        /// The code of a time step, under the account's secret with this number.
        case step(UInt64, secretNumber: UInt64)
        /// The hash of a spare code; empty for any other text.
        case hash([UInt8])
    }

    /// How many spare codes an account gets.
    package static let spareCount: Int = 10

    /// Signs all other devices out. The code of `step` has shown that the user's app works.
    case turnOn(secret: [UInt8], step: UInt64, spareHashes: [[UInt8]], by: DeviceID)
    case signIn(Proof, DeviceID, name: String)
    case turnOff(Proof)
    /// An operator turns it off without a code, which signs all devices out.
    case remove

    init(from reader: inout ByteReader) throws(DecodeError) {
        switch try reader.readByte() {
        case 1:
            self = .turnOn(
                secret: try reader.readPrefixedBytes(), step: try reader.readVarint(),
                spareHashes: try reader.readSpareHashes(), by: try reader.readID())
        case 2:
            self = .signIn(
                try Proof(from: &reader), try reader.readID(), name: try reader.readText())
        case 3: self = .turnOff(try Proof(from: &reader))
        case 4: self = .remove
        default: throw .invalid(offset: reader.offset - 1, what: "change of a second factor")
        }
    }

    func write(to writer: inout ByteWriter) {
        switch self {
        case .turnOn(let secret, let step, let hashes, let device):
            writer.write(UInt8(1))
            writer.write(prefixed: secret)
            writer.write(varint: step)
            writer.write(spareHashes: hashes)
            writer.write(id: device)
        case .signIn(let proof, let device, let name):
            writer.write(UInt8(2))
            proof.write(to: &writer)
            writer.write(id: device)
            writer.write(text: name)
        case .turnOff(let proof):
            writer.write(UInt8(3))
            proof.write(to: &writer)
        case .remove: writer.write(UInt8(4))
        }
    }
}

extension SecondFactorChange.Proof {
    fileprivate init(from reader: inout ByteReader) throws(DecodeError) {
        self =
            try reader.readFlag()
            ? .step(try reader.readVarint(), secretNumber: try reader.readVarint())
            : .hash(try reader.readPrefixedBytes())
    }

    fileprivate func write(to writer: inout ByteWriter) {
        switch self {
        case .step(let step, let number):
            writer.write(flag: true)
            writer.write(varint: step)
            writer.write(varint: number)
        case .hash(let hash):
            writer.write(flag: false)
            writer.write(prefixed: hash)
        }
    }
}

extension ByteReader {
    /// Reads the hashes of spare codes, in commands and rows alike.
    package mutating func readSpareHashes() throws(DecodeError) -> [[UInt8]] {
        var hashes: [[UInt8]] = []
        for _ in 0..<(try readCount(max: SecondFactorChange.spareCount)) {
            hashes.append(try readPrefixedBytes())
        }
        return hashes
    }
}

extension ByteWriter {
    /// Appends what ``ByteReader/readSpareHashes()`` reads.
    package mutating func write(spareHashes hashes: [[UInt8]]) {
        write(varint: UInt64(hashes.count))
        for hash in hashes { write(prefixed: hash) }
    }
}
