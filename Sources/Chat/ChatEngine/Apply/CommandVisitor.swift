import Bytes
import ChatModel

/// Takes the definition of a command, and keeps its terms, writes its bytes or applies its rule.
///
/// So one place says all about a command, and asking allocates nothing:
///
///     case .revokeDevice(let user, let device):
///         visitor.fields(kind: 3, user, device)
///         try visitor.rule(in: .of(user), since: 1, .revocation) {
///             try UserRules($0).revokeDevice(user, device)
///         }
struct CommandVisitor: ~Copyable {
    /// Follows the first kind of a command. A later release adds fields under a higher version.
    static let version: UInt8 = 1

    private(set) var terms: CommandTerms = CommandTerms()
    private(set) var result: CommandResult = .done
    /// Nil unless the bytes are wanted.
    private(set) var writer: ByteWriter?
    private var applier: Applier?
    private var isAtStart: Bool = true
    private var bots: [UserID] = []

    init() {}
    init(writingTo writer: consuming ByteWriter) { self.writer = writer }
    init(applyingBy applier: Applier) { self.applier = applier }

    /// The number of the command's kind, and its fields in the order of the bytes. A command
    /// within a family of commands adds its own behind those of the family.
    @inline(__always)
    mutating func fields<each Field: Portable>(kind: UInt8, _ fields: repeat each Field) {
        write(kind: kind) { writer in repeat (each fields).write(to: &writer) }
    }

    /// The same for fields with a layout of their own.
    @inline(__always)
    mutating func write(kind: UInt8, _ fields: (inout ByteWriter) -> Void) {
        guard var bytes = writer.take() else { return }
        bytes.write(kind)
        if isAtStart { bytes.write(Self.version) }
        fields(&bytes)
        (writer, isAtStart) = (consume bytes, false)
    }

    /// Where the command applies, the first level that takes it, its effect, and what it does.
    @inline(__always)
    mutating func rule(
        in partitions: @autoclosure () -> CommandTerms.Partitions, since level: UInt8,
        _ effect: CommandTerms.Effect,
        _ apply: (Applier) throws -> Void
    ) throws {
        try answeringRule(in: partitions(), since: level, effect) {
            try apply($0)
            return .done
        }
    }

    /// The same for a rule that has more to answer than that it is done.
    @inline(__always)
    mutating func answeringRule(
        in partitions: @autoclosure () -> CommandTerms.Partitions,
        since level: @autoclosure () -> UInt8, _ effect: @autoclosure () -> CommandTerms.Effect,
        _ apply: (Applier) throws -> CommandResult
    ) throws {
        if writer != nil { return }
        // This is on the path of every message, whose slot and level take time to work out.
        if applier?.takesAllTerms != true {
            (terms.partitions, terms.effect) = (partitions(), effect())
            require(level: level())
        }
        if let applier { try run(apply, by: applier) }
    }

    private mutating func run(_ apply: (Applier) throws -> CommandResult, by applier: Applier)
        throws
    {
        try applier.admit(terms)
        for bot in bots { applier.programs[bot] = .bot }
        defer { if !bots.isEmpty { applier.programs = [:] } }
        result = try apply(applier)
    }

    /// Raises the level that the command needs.
    mutating func require(level: UInt8) {
        terms.level = max(terms.level, ShardLevel(rawValue: level))
    }

    /// Goes on with a whole command inside an envelope, which may add a deadline or name bots.
    mutating func envelope(
        around command: Command, untilMs: Milliseconds = .max, bots: [UserID] = []
    ) throws {
        terms.untilMs = min(terms.untilMs, untilMs)
        self.bots += bots
        isAtStart = true
        try command.define(&self)
    }
}
