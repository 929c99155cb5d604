package import Bytes

/// Where a node stands, and whether it may vote there. An empty label is none.
package struct Site: Equatable, PortableRecord {
    /// Zones that lie close together.
    package var region: String
    /// Machines that can fail together, such as a data centre.
    package var zone: String
    /// A standby holds everything and serves clients, but never votes.
    package var isStandby: Bool

    package init(region: String = "", zone: String = "", isStandby: Bool = false) {
        self.region = region
        self.zone = zone
        self.isStandby = isStandby
    }

    /// The zone with its region, since two regions may use the same names for their zones.
    package var fullZone: String { [region, zone].filter { !$0.isEmpty }.joined(separator: "/") }

    /// What is wrong with the labels, or nil.
    package var objection: String? {
        Self.objection(to: region, as: "region") ?? Self.objection(to: zone, as: "zone")
    }

    /// Capitals are refused, or `EU-1` and `eu-1` would pass for two zones.
    static func objection(to label: String, as name: String) -> String? {
        let allowed = "abcdefghijklmnopqrstuvwxyz0123456789-_.".utf8
        if label.utf8.count <= 63, label.utf8.allSatisfy(allowed.contains) { return nil }
        return "\(name): up to 63 lower-case letters, digits, dots, dashes or underscores, as eu-1"
    }

    package static var blank: Self { Self() }

    package mutating func code(_ coder: inout FieldCoder) throws(DecodeError) {
        try coder.field("region", &region, shown: \.asWord)
        try coder.field("zone", &zone, shown: \.asWord)
        try coder.field("isStandby", &isStandby)
    }
}

/// What an operator changes of a ``Site``; nil keeps.
package struct SiteChange: Equatable, Sendable {
    /// The new region.
    package var region: String?
    /// The new zone.
    package var zone: String?
    /// Whether the node is a standby from now on.
    package var isStandby: Bool?

    package init(region: String? = nil, zone: String? = nil, isStandby: Bool? = nil) {
        self.region = region
        self.zone = zone
        self.isStandby = isStandby
    }

    /// The site after the change.
    package func applied(to site: Site) -> Site {
        Site(
            region: region ?? site.region, zone: zone ?? site.zone,
            isStandby: isStandby ?? site.isStandby)
    }
}
