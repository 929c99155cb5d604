package import ChatModel

/// One's own status and quiet hours. Those of others come with their profiles.
package enum AvailabilityCalls {
    package static let updateAvailability = Endpoint<Availability, Availability>(
        .patch, "/v1/me/availability", .user, id: "updateAvailability",
        takes: InBody.message(
            WireAvailability.self, read: { wire, _ in try Availability(wire) },
            write: { $1 = WireAvailability($0) }),
        gives: .ok(
            WireAvailability.self, write: { shown, wire, _ in wire = WireAvailability(shown) },
            read: { try Availability($0) }),
        note: "A part that is absent stays, and an empty one is removed.")
}

extension WireAvailability {
    init(_ availability: Availability) {
        self.init()
        if let new = availability.status {
            (status.emoji, status.text) = (new.emoji, new.text)
            if let ms = new.untilMs { status.untilMs = ms }
        }
        if let ms = availability.pausedUntilMs { pausedUntilMs = ms }
        if let ms = availability.quietUntilMs { quietUntilMs = ms }
        if let new = availability.plan {
            plan.zone = new.zone
            plan.periods = new.periods.map { period in
                var wire = WireQuietPeriod()
                wire.days = period.days
                (wire.startMinute, wire.endMinute) = (period.startMinute, period.endMinute)
                return wire
            }
        }
        if let new = availability.exceptions {
            exceptions.people = new.people.map(\.description)
            exceptions.conversations = new.conversations.map(\.description)
        }
    }
}

extension Availability {
    init(_ wire: WireAvailability) throws(ServiceError) {
        self.init()
        if wire.hasStatus {
            status = UserStatus(
                emoji: wire.status.emoji, text: wire.status.text,
                untilMs: wire.status.hasUntilMs ? wire.status.untilMs : nil)
        }
        if wire.hasPausedUntilMs { pausedUntilMs = wire.pausedUntilMs }
        if wire.hasQuietUntilMs { quietUntilMs = wire.quietUntilMs }
        if wire.hasPlan {
            let periods = wire.plan.periods.map {
                QuietPlan.Period(
                    days: $0.days, startMinute: $0.startMinute, endMinute: $0.endMinute)
            }
            plan = QuietPlan(zone: wire.plan.zone, periods: periods)
        }
        if wire.hasExceptions {
            exceptions = QuietExceptions(
                people: try FieldReader.identifiers(
                    wire.exceptions.people, "exceptions.people", max: .max),
                conversations: try FieldReader.identifiers(
                    wire.exceptions.conversations, "exceptions.conversations", max: .max))
        }
    }
}
