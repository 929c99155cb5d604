/// One socket's claim that its user is here, in 16 bytes.
struct Lease {
    /// The head of an empty list.
    static let none = Lease(id: 0, deadline: .never, isActive: false, isClosed: true)

    private static var activeBit: UInt32 { 1 << 31 }
    private static var closedBit: UInt32 { 1 << 30 }
    private static var linkMask: UInt32 { closedBit - 1 }

    let id: UInt64
    var deadline: Tick
    /// Two flags, and below them the number of the next lease plus one.
    private var bits: UInt32 = 0

    init(id: UInt64, deadline: Tick, isActive: Bool, isClosed: Bool) {
        self.id = id
        self.deadline = deadline
        self.isActive = isActive
        self.isClosed = isClosed
    }

    var exists: Bool { deadline != .never }

    var isActive: Bool {
        get { bits & Self.activeBit != 0 }
        set { bits = newValue ? bits | Self.activeBit : bits & ~Self.activeBit }
    }

    /// A closed lease has lost its socket and waits for its deadline.
    var isClosed: Bool {
        get { bits & Self.closedBit != 0 }
        set { bits = newValue ? bits | Self.closedBit : bits & ~Self.closedBit }
    }

    /// The same user's next lease in ``LeaseLists``.
    var next: UInt32? {
        get { bits & Self.linkMask == 0 ? nil : bits & Self.linkMask - 1 }
        set { bits = bits & ~Self.linkMask | (newValue.map { $0 + 1 } ?? 0) }
    }
}
