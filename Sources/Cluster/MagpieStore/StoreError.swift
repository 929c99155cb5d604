import Bytes
public import FoundationEssentials
import Platform
import ShardStore

/// Why a call to a ``Store`` failed.
public struct StoreError: LocalizedError, CustomStringConvertible {
    /// A kind of failure. Later versions may add kinds, so this is not an enumeration.
    public struct Code: Hashable, Sendable, CustomStringConvertible {
        /// The name of the code.
        public let description: String

        /// A file is missing, unreadable, or not as the store wrote it.
        public static let damaged: Code = Code(description: "damaged")
        /// The disk has no room. An open store takes writes again once there is some.
        public static let diskFull: Code = Code(description: "diskFull")
        /// The store is already open, in this process or another.
        public static let locked: Code = Code(description: "locked")
        /// The directory holds something else, such as the data of a server.
        public static let wrongDirectory: Code = Code(description: "wrongDirectory")
        /// There is no store in the directory, and the mode does not create one.
        public static let notFound: Code = Code(description: "notFound")
        /// The store was opened for reading only.
        public static let readOnly: Code = Code(description: "readOnly")
        /// A condition of a batch does not hold. ``StoreError/key`` says which.
        public static let conditionFailed: Code = Code(description: "conditionFailed")
        /// A key, a value or a batch exceeds its limit.
        public static let tooLarge: Code = Code(description: "tooLarge")
        /// The store was closed.
        public static let closed: Code = Code(description: "closed")
        /// The operating system refused for another reason, such as a missing permission.
        public static let system: Code = Code(description: "system")
    }

    /// The kind of failure.
    public let code: Code
    /// A message that names the file or the limit, and the remedy.
    public let description: String
    /// The key of the first condition that failed, if the code is ``Code/conditionFailed``.
    public private(set) var key: [UInt8]?
    /// The same message, for `localizedDescription`.
    public var errorDescription: String? { description }

    init(_ code: Code, _ description: String) {
        self.code = code
        self.description = description
    }
}

extension StoreError {
    static let closed: StoreError = StoreError(.closed, "the store is closed")
    static let readOnly: StoreError = StoreError(
        .readOnly, "the store is open for reading only: open it in another mode to change it")

    init(failed key: [UInt8], wanted: [UInt8]?, found: [UInt8]?) {
        let isText = key.allSatisfy { (0x20..<0x7F).contains($0) }
        let name = isText ? "'\(String(decoding: key, as: UTF8.self))'" : "0x\(Hex.encode(key))"
        let finding = found == nil ? "is absent" : wanted == nil ? "exists" : "has another value"
        self.init(
            .conditionFailed,
            "the key \(name) \(finding), so nothing was written: read it, and try again")
        self.key = key
    }

    static func damaged(_ finding: String) -> StoreError {
        StoreError(
            .damaged,
            "the store is damaged: \(finding). Restore a copy, or see what is left with "
                + "magpie-dump db repair")
    }

    /// The error for the first size that is above its limit, if any is.
    static func excess(keyBytes: Int = 0, valueBytes: Int = 0, batchBytes: Int = 0) -> StoreError? {
        func check(_ name: StaticString, _ bytes: Int, _ limit: Int) -> StoreError? {
            if bytes <= limit { return nil }
            return StoreError(
                .tooLarge, "a \(name) of \(bytes) bytes exceeds the limit of \(limit)")
        }
        return check("key", keyBytes, Store.keyBytesMax)
            ?? check("value", valueBytes, Store.valueBytesMax)
            ?? check("batch", batchBytes, Store.batchBytesMax)
    }

    static func translating<Value>(_ body: () throws -> Value) throws(StoreError) -> Value {
        do {
            return try body()
        } catch {
            throw StoreError(error)
        }
    }

    /// Translates an error of the engine. Whatever is not the disk's error is about wrong bytes.
    init(_ error: any Error) {
        self =
            error as? StoreError ?? DiskError.behind(error).map(Self.init(disk:))
            ?? .damaged("\(error)")
    }

    /// Translates the failure that has stopped the engine.
    init(stoppedBy failure: StoreFailure) {
        let cause =
            switch failure {
            case .log(let error), .tree(let error), .apply(_, _, let error): StoreError(error)
            case .diverged, .forgot: StoreError(failure)
            }
        // Room does not cure a failed sync, so a program must not wait for it.
        self.init(
            cause.code == .diskFull ? .system : cause.code,
            "\(cause). The store takes no more writes until it is opened again")
    }

    init(_ shortage: DiskError.Shortage, at path: String) {
        switch shortage {
        case .room: self.init(.diskFull, "the disk is full at \(path): make room and try again")
        case .openFiles:
            self.init(.system, "too many files are open to use \(path): raise ulimit -n")
        }
    }

    private init(disk error: DiskError) {
        switch error.reason {
        case .noSpace: self.init(.room, at: error.path)
        case .tooManyFiles: self.init(.openFiles, at: error.path)
        case .notFound where error.operation == "open": self = .damaged("\(error.path) is missing")
        case .inputOutput where error.isUnreadable:
            self = .damaged("the disk cannot read \(error.path)")
        case .locked(let holder):
            self.init(
                .locked,
                "\(FilePath.parent(of: error.path)) is in use by \(holder): close it there first")
        default: self.init(.system, "\(error.operation) \(error.path): \(error.reason.words)")
        }
    }
}
