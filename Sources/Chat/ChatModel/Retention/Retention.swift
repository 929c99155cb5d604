package import Bytes

/// How long a message, or its files, are kept.
package struct Lifetime: Equatable, PortableRecord {
    /// Until somebody erases them.
    package static let unlimited = Lifetime()
    /// The most that a limit may be: 30 years.
    package static let msMax: Milliseconds = 30 * 365 * 86_400_000
    /// What waits for all members is kept so long at most.
    package static let receivingMs: Milliseconds = 30 * 86_400_000

    /// From sending, in inner time; nil: no limit.
    package private(set) var ms: Milliseconds?
    /// It ends earlier once every member has received the message.
    package private(set) var endsWhenReceived: Bool

    package init(ms: Milliseconds? = nil, endsWhenReceived: Bool = false) {
        self.ms = endsWhenReceived ? min(ms ?? .max, Self.receivingMs) : ms
        self.endsWhenReceived = endsWhenReceived
    }

    /// The lifetime that ends with the first of the two.
    package func within(_ limit: Lifetime?) -> Lifetime {
        Lifetime(
            ms: [ms, limit?.ms].compactMap(\.self).min(),
            endsWhenReceived: endsWhenReceived || limit?.endsWhenReceived == true)
    }

    /// The lifetime that ends before neither of the two.
    fileprivate func outlasting(_ other: Lifetime?) -> Lifetime {
        guard let ms, let other, let otherMs = other.ms else { return .unlimited }
        return Lifetime(
            ms: max(ms, otherMs), endsWhenReceived: endsWhenReceived && other.endsWhenReceived)
    }

    package static var blank: Self { Self() }

    package mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        try coder.field("ms", &ms)
        coder.show(["isUnlimited": ms == nil])
        try coder.field("endsWhenReceived", &endsWhenReceived)
        try coder.require(
            ms ?? 0 <= Self.msMax && self == Self(ms: ms, endsWhenReceived: endsWhenReceived),
            "lifetime")
    }
}

/// What becomes of a conversation's messages. Where a part is nil, the server's default holds.
package struct Retention: Equatable, PortableRecord {
    /// Of a whole message.
    package var text: Lifetime?
    /// Of its files, which also go with the message.
    package var files: Lifetime?
    /// An operator has decided that nothing expires.
    package var isExempt = false

    package init(text: Lifetime? = nil, files: Lifetime? = nil) {
        self.text = text
        self.files = files
    }

    package static var blank: Self { Self() }

    package mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        try coder.field("text", &text)
        try coder.field("files", &files)
        try coder.field("isExempt", &isExempt)
    }
}

/// The operator's choices for all conversations.
package struct RetentionPolicy: Equatable, PortableRecord {
    /// For those that have chosen nothing.
    package var standard: Retention
    /// For all, whatever they choose.
    package var maximum: Retention

    package init(standard: Retention = Retention(), maximum: Retention = Retention()) {
        self.standard = standard
        self.maximum = maximum
    }

    /// What holds in a conversation. A part is nil where nothing expires.
    package func inForce(_ choice: Retention) -> Retention {
        var result = Retention()
        result.isExempt = choice.isExempt
        if choice.isExempt { return result }
        let text = (choice.text ?? standard.text ?? .unlimited).within(maximum.text)
        let files = (choice.files ?? standard.files ?? .unlimited).within(maximum.files)
        result.text = text == .unlimited ? nil : text
        result.files = files == .unlimited ? nil : files
        return result
    }

    /// Whether anything may expire sooner under a conversation's new choice than under its old one.
    package func shortens(from old: Retention, to new: Retention) -> Bool {
        func lifetimes(_ choice: Retention) -> [Lifetime] {
            let rule = inForce(Retention(text: choice.text, files: choice.files))
            return [rule.text ?? .unlimited, (rule.files ?? .unlimited).within(rule.text)]
        }
        return zip(lifetimes(old), lifetimes(new)).contains { $1.within($0) != $0 }
    }

    /// This policy with each limit lengthened so far that it erases nothing that `other` keeps.
    package func keeping(whatIsKeptBy other: RetentionPolicy) -> RetentionPolicy {
        func longer(_ own: Retention, _ other: Retention) -> Retention {
            Retention(
                text: own.text?.outlasting(other.text), files: own.files?.outlasting(other.files))
        }
        return RetentionPolicy(
            standard: longer(standard, other.standard), maximum: longer(maximum, other.maximum))
    }

    /// A conversation's choice, lengthened so far that it erases nothing that `other` keeps.
    package func choice(_ own: Retention, keepingWhatIsKeptBy other: Retention) -> Retention {
        func longer(_ part: KeyPath<Retention, Lifetime?>) -> Lifetime? {
            let usual = standard[keyPath: part] ?? .unlimited
            let first = own[keyPath: part] ?? usual
            let both = first.outlasting(other[keyPath: part] ?? usual)
            return both == first ? own[keyPath: part] : both == usual ? nil : both
        }
        var result = Retention(text: longer(\.text), files: longer(\.files))
        result.isExempt = own.isExempt || other.isExempt
        return result
    }

    package static var blank: Self { Self() }

    package mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        try coder.field("standard", &standard)
        try coder.field("maximum", &maximum)
    }
}

/// A conversation's retention, as its members see it.
package struct RetentionView: Equatable, Sendable {
    /// What holds.
    package var inForce = Retention()
    /// The operator's limit.
    package var maximum = Retention()
    /// All messages up to here have expired.
    package var expiredSeq: EntrySequence = 0

    package init() {}
}
