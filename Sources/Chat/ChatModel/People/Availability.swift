package import Bytes
internal import FoundationEssentials

/// A user's status and quiet hours. As a change, nil keeps a part and an empty value removes it.
///
/// Nothing is written when a status or a pause ends: readers compare the end with their time.
package struct Availability: Equatable, PortableRecord {
    /// What somebody is to the user, which decides what they see.
    package enum Onlooker: CaseIterable, Sendable {
        /// May not see the user's presence.
        case stranger
        case contact
        /// A contact whose direct messages always get through.
        case exception
        case owner
    }

    package var status: UserStatus?
    /// The end of a pause; 0 in a change ends it now.
    package var pausedUntilMs: Milliseconds?
    package var plan: QuietPlan?
    package var exceptions: QuietExceptions?
    /// Only in what others are shown: the user is quiet now, until then.
    package var quietUntilMs: Milliseconds?

    private static let pauseMsMax: Milliseconds = 366 * 86_400_000

    package init() {}

    /// Whether no part is set.
    package var isEmpty: Bool { self == Availability() }

    /// Until when nothing of a sender in a conversation may notify the user; nil if it may at that
    /// time. Apply must not ask this, since nodes may differ in their data of time zones.
    package func quietUntil(
        for sender: UserID, in conversation: ConversationID, atMs: Milliseconds
    ) -> Milliseconds? {
        exceptions?.include(sender, in: conversation) == true ? nil : quietUntil(atMs: atMs)
    }

    private func quietUntil(atMs: Milliseconds) -> Milliseconds? {
        let afterPause = max(atMs, pausedUntilMs ?? 0)
        let endMs = plan?.firstOpenTime(from: afterPause) ?? afterPause
        return endMs > atMs ? endMs : nil
    }

    /// The parts that somebody sees at a time. Only the owner sees why they are quiet.
    package func shown(to onlooker: Onlooker, atMs: Milliseconds) -> Availability {
        var shown = onlooker == .owner ? self : Availability()
        if onlooker == .stranger { return shown }
        shown.status = status?.untilMs ?? .max > atMs ? status : nil
        if onlooker == .contact { shown.quietUntilMs = quietUntil(atMs: atMs) }
        return shown
    }

    /// These parts after a change.
    package func merging(_ change: Availability) -> Availability {
        var after = self
        if let new = change.status { after.status = new.isEmpty ? nil : new }
        if let new = change.pausedUntilMs { after.pausedUntilMs = new == 0 ? nil : new }
        if let new = change.plan { after.plan = new.periods.isEmpty ? nil : new }
        if let new = change.exceptions { after.exceptions = new == .blank ? nil : new }
        return after
    }

    /// A client's change in the form that is stored.
    ///
    /// - Throws: ``ServiceError`` with the field at fault.
    package func checked(nowMs: Milliseconds) throws(ServiceError) -> Availability {
        guard pausedUntilMs ?? 0 <= nowMs &+ Self.pauseMsMax else {
            throw .invalid("pausedUntilMs", "a pause must end within a year")
        }
        try plan?.check()
        try exceptions?.check()
        var change = self
        (change.status, change.quietUntilMs) = (try status?.checked(), nil)
        return change
    }

    package static var blank: Self { Self() }

    package mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        try coder.field("status", &status)
        try coder.field("pausedUntilMs", &pausedUntilMs, shown: \.?.asTime)
        try coder.field("plan", &plan)
        try coder.field("exceptions", &exceptions)
    }
}

/// What a user says about themselves for a while.
package struct UserStatus: Equatable, PortableRecord {
    package var emoji: String
    package var text: String
    package var untilMs: Milliseconds?

    private static let charactersMax = 100
    /// One character can have any number of accents.
    private static let bytesMax = 4_000

    package init(emoji: String, text: String, untilMs: Milliseconds?) {
        (self.emoji, self.text, self.untilMs) = (emoji, text, untilMs)
    }

    fileprivate var isEmpty: Bool { emoji.isEmpty && text.isEmpty }

    fileprivate func checked() throws(ServiceError) -> UserStatus {
        guard text.utf8.count <= Self.bytesMax, text.count <= Self.charactersMax else {
            throw .invalid("status.text", "a status has at most \(Self.charactersMax) characters")
        }
        if let objection = ShownName.objection(to: text, field: "status.text") { throw objection }
        guard let whole = emoji.isEmpty ? "" : Reaction.emoji(emoji) else {
            throw .invalid("status.emoji", "must be one emoji")
        }
        return UserStatus(emoji: whole, text: text, untilMs: untilMs == 0 ? nil : untilMs)
    }

    package static var blank: Self { Self(emoji: "", text: "", untilMs: nil) }

    package mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        try coder.field("emoji", &emoji, shown: \.asText)
        try coder.field("text", &text, shown: \.asText)
        try coder.field("untilMs", &untilMs, shown: \.?.asTime)
    }
}

/// The hours of each week in which a user is quiet, by the clocks of a time zone. So an hour that
/// the clocks repeat is quiet twice, and one that they skip is left out.
package struct QuietPlan: Equatable, PortableRecord {
    /// Begins on each of its days. It ends on the next day unless its end is after its start.
    package struct Period: Equatable, PortableRecord {
        /// 1 is Monday, and 7 is Sunday.
        package var days: [UInt32]
        /// Both count from midnight.
        package var startMinute: UInt32
        package var endMinute: UInt32

        package init(days: [UInt32], startMinute: UInt32, endMinute: UInt32) {
            (self.days, self.startMinute, self.endMinute) = (days, startMinute, endMinute)
        }

        package static var blank: Self { Self(days: [], startMinute: 0, endMinute: 0) }

        package mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
            try coder.field("days", &days)
            try coder.field("startMinute", &startMinute)
            try coder.field("endMinute", &endMinute)
        }
    }

    /// A name such as `Europe/Berlin`.
    package var zone: String
    package var periods: [Period]

    private static let periodsMax = 28
    private static let day = 1_440
    private static let week = 7 * day

    package init(zone: String, periods: [Period]) { (self.zone, self.periods) = (zone, periods) }

    /// The first time from `ms` on that is not quiet. A node that does not know the zone silences
    /// nothing.
    fileprivate func firstOpenTime(from ms: Milliseconds) -> Milliseconds {
        guard let clocks = TimeZone(identifier: zone) else { return ms }
        func offset(_ minute: Int) -> Int {
            clocks.secondsFromGMT(for: Date(timeIntervalSince1970: Double(minute) * 60)) / 60
        }
        let first = Int(ms / 60_000)
        var minute = first
        // The clocks may skip the only open hour of a week.
        while minute < first + 2 * Self.week {
            let ahead = offset(minute)
            // 1970 began on a Thursday.
            var step = minutesLeft(at: minute + ahead + 3 * Self.day)
            if step == 0 { break }
            // Steps get shorter towards a change of the clocks, so that none passes over it.
            while step > 1, offset(minute + step) != ahead { step /= 2 }
            minute += step
        }
        return minute == first ? ms : Milliseconds(minute) &* 60_000
    }

    /// How long the periods go on that cover a minute, counted from any Monday; 0 if none does.
    private func minutesLeft(at minute: Int) -> Int {
        var longest = 0
        for period in periods {
            let (start, end) = (Int(period.startMinute), Int(period.endMinute))
            let length = end > start ? end - start : end + Self.day - start
            for day in period.days {
                let since = (minute - (Int(day) - 1) * Self.day - start) % Self.week
                longest = max(longest, length - (since < 0 ? since + Self.week : since))
            }
        }
        return longest
    }

    fileprivate func check() throws(ServiceError) {
        if periods.isEmpty { return }
        guard (1...64).contains(zone.utf8.count), ShownName.cleaned(zone) == zone,
            TimeZone(identifier: zone) != nil
        else {
            throw .invalid(
                "plan.zone", "the server knows no such time zone: give a name like Europe/Berlin")
        }
        guard periods.count <= Self.periodsMax else {
            throw .invalid("plan.periods", "a plan has at most \(Self.periodsMax) periods")
        }
        for period in periods {
            guard (1...7).contains(period.days.count),
                period.days.allSatisfy({ $0 >= 1 && $0 <= 7 })
            else { throw .invalid("plan.periods", "each needs days from 1 (Monday) to 7 (Sunday)") }
            guard max(period.startMinute, period.endMinute) < Self.day else {
                throw .invalid("plan.periods", "the minutes of a day go from 0 to \(Self.day - 1)")
            }
        }
        var minute = 0
        while minute < Self.week {
            let step = minutesLeft(at: minute)
            if step == 0 { return }
            minute += step
        }
        throw .invalid(
            "plan.periods",
            "this plan never lets anything through: leave some time open, or turn notifications off"
        )
    }

    package static var blank: Self { Self(zone: "", periods: []) }

    package mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        try coder.field("zone", &zone, shown: \.asText)
        try coder.field("periods", &periods)
    }
}

/// The people and conversations that notify a user who is quiet.
package struct QuietExceptions: Equatable, PortableRecord {
    package var people: [UserID]
    package var conversations: [ConversationID]

    /// Of each kind.
    package static let countMax = 200

    package init(people: [UserID], conversations: [ConversationID]) {
        (self.people, self.conversations) = (people, conversations)
    }

    /// Whether the sender or the conversation is named.
    package func include(_ sender: UserID, in conversation: ConversationID) -> Bool {
        people.contains(sender) || conversations.contains(conversation)
    }

    fileprivate func check() throws(ServiceError) {
        guard max(people.count, conversations.count) > Self.countMax else { return }
        throw .invalid(
            "exceptions", "name at most \(Self.countMax) people and as many conversations")
    }

    package static var blank: Self { Self(people: [], conversations: []) }

    package mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        try coder.field("people", &people)
        try coder.field("conversations", &conversations)
    }
}
