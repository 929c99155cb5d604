import Bytes
import ChatModel
import EncryptionCore
import Foundation
import Platform
import Synchronization
import Testing

/// A part of encryption-vectors.json. What is not there reads as empty, which fails the test.
@dynamicMemberLookup
struct Vector {
    private let value: Any?

    static func load() throws -> Vector {
        let url = try #require(
            Bundle.module.url(
                forResource: "encryption-vectors", withExtension: "json", subdirectory: "Vectors"))
        return Vector(value: try JSONSerialization.jsonObject(with: Data(contentsOf: url)))
    }

    subscript(dynamicMember name: String) -> Vector { Vector(value: fields[name]) }
    /// The field that another vector names.
    subscript(_ name: Vector) -> Vector { Vector(value: fields[name.string]) }

    private var fields: [String: Any] { value as? [String: Any] ?? [:] }
    /// The items of a list, or the values of an object.
    var all: [Vector] { (value as? [Any] ?? Array(fields.values)).map(Vector.init) }
    var string: String { value as? String ?? "" }
    var int: Int { value as? Int ?? -1 }
    var hex: [UInt8] { Hex.decode(string) ?? [] }
    var base64: [UInt8] { Array(Data(base64Encoded: string) ?? Data()) }
    func id<Kind>() throws -> Identifier<Kind> { try #require(Identifier(string)) }

    // These take a name, and are asked of the whole file.

    func keys(_ name: Vector) throws -> PrivateIdentity {
        let one = self.identities[name]
        return try PrivateIdentity(
            user: one.user.id(), random: Drawn(one.signingScalar, one.agreementScalar))
    }

    func member(_ name: Vector) throws -> KeyEpochRecord.Member {
        let keys = try keys(name)
        return KeyEpochRecord.Member(user: keys.user, identity: keys.identity)
    }

    func listing(_ names: Vector) throws -> [UserID: PublicIdentity] {
        Dictionary(uniqueKeysWithValues: try names.all.map(member).map { ($0.user, $0.identity) })
    }

    func keyEpoch(_ name: Vector) throws -> ValidKeyEpoch {
        try ValidKeyEpoch(self.epochs[name].record.hex, in: self.conversation.id())
    }
}

/// The randomness of a vector, draw by draw.
final class Drawn: RandomSource {
    private let draws: Mutex<[[UInt8]]>

    init(_ draws: [Vector]) { self.draws = Mutex(draws.map(\.hex)) }
    convenience init(_ draws: Vector...) { self.init(draws) }

    func bytes(_ count: Int) -> [UInt8] {
        let bytes = draws.withLock { $0.removeFirst() }
        #expect(bytes.count == count)
        return bytes
    }
}
