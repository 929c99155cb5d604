package import Bytes
package import ChatModel

/// A ``Command`` about the second factor of an account.
///
/// Apply does no cryptography, so the node has compared the code. It proposes wrong codes too: only
/// the log can count the tries of all nodes, and use a code up once.
package enum SecondFactorChange: Equatable, Sendable {
    /// Signs all other devices out. The code of `step` has shown that the user's app works.
    case turnOn(secret: [UInt8], step: UInt64, spareHashes: [[UInt8]], by: DeviceID)
    case signIn(Proof, DeviceID, name: String)
    case turnOff(Proof)
    /// An operator turns it off without a code, which signs all devices out.
    case remove

    /// How many spare codes an account gets.
    package static let spareCount: Int = 10

    init(from reader: inout ByteReader) throws(DecodeError) {
        switch try reader.readByte() {
        case 1:
            self = .turnOn(
                secret: try reader.read(), step: try reader.read(),
                spareHashes: try reader.readList(max: Self.spareCount), by: try reader.read())
        case 2: self = try reader.read(Self.signIn)
        case 3: self = try reader.read(Self.turnOff)
        case 4: self = .remove
        default: throw reader.unknown("change of a second factor")
        }
    }

    func define(_ visitor: inout CommandVisitor, for user: UserID) throws {
        switch self {
        case .turnOn(let secret, let step, let hashes, let device):
            visitor.fields(kind: 1, secret, step, hashes, device)
            try visitor.rule(in: .of(user), since: 4, .revocation) {
                let row = SecondFactorRow(secret: secret, spareHashes: hashes, usedSteps: [step])
                try SecondFactorRules($0).turnOn(row, for: user, at: device)
            }
        case .signIn(let proof, let device, let name):
            visitor.fields(kind: 2, proof, device, name)
            try visitor.answeringRule(in: .of(user), since: 4, .urgent) {
                try SecondFactorRules($0).signIn(user, proof, device, name: name)
            }
        case .turnOff(let proof):
            visitor.fields(kind: 3, proof)
            try visitor.answeringRule(in: .of(user), since: 4, .urgent) {
                try SecondFactorRules($0).turnOff(user, proof)
            }
        case .remove:
            visitor.fields(kind: 4)
            try visitor.rule(in: .of(user), since: 4, .revocation) {
                try SecondFactorRules($0).remove(of: user)
            }
        }
    }
}

extension SecondFactorChange {
    /// What a node has made of a typed code.
    package enum Proof: Equatable, Portable {
        /// The hash of a spare code; empty for any other text.
        case hash([UInt8])
        /// The code of a time step, under the account's secret with this number.
        case step(UInt64, secretNumber: UInt64)

        package init(from reader: inout ByteReader) throws(DecodeError) {
            switch try reader.readByte() {
            case 0: self = try reader.read(Self.hash)
            case 1: self = try reader.read(Self.step)
            default: throw reader.unknown("proof")
            }
        }

        package func write(to writer: inout ByteWriter) {
            switch self {
            case .hash(let hash): writer.write(kind: 0, hash)
            case .step(let step, let number): writer.write(kind: 1, step, number)
            }
        }
    }
}
