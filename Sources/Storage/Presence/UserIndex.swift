import Bytes
import ChatModel

/// Record numbers by user: open addressing with linear probing, four bytes a place.
///
/// The top bits of the hash choose one of 256 segments, and each segment doubles by itself, so
/// that growing never touches more than a 256th of the table. Removal shifts followers back
/// (Knuth, volume 3, 6.4 algorithm R) and leaves no tombstones.
///
/// A place also holds eight bits of the hash, so a search rarely reads another user's record.
struct UserIndex {
    /// Record numbers are below this.
    static var capacity: Int { 1 << 24 - 1 }

    private struct Segment {
        /// Each is the record number + 1 above the tag; 0 is empty.
        var places = [UInt32](repeating: 0, count: 8)
        var count = 0
    }

    private var segments = [Segment](repeating: Segment(), count: 256)

    static func hash(_ user: UserID) -> UInt64 {
        SplitMix64.mix(user.high ^ SplitMix64.mix(user.low))
    }

    private static func tag(_ hash: UInt64) -> UInt32 { UInt32(hash >> 48 & 0xFF) }

    private static func number(in entry: UInt32) -> UInt32 { entry >> 8 - 1 }

    /// The user's record number; `owner` tells whose a record is.
    @inline(__always)
    func find(_ user: UserID, _ owner: (UInt32) -> UserID) -> UInt32? {
        let hash = Self.hash(user)
        let segment = Int(hash >> 56)
        let mask = segments[segment].places.count - 1
        var place = Int(truncatingIfNeeded: hash) & mask
        while true {
            let entry = segments[segment].places[place]
            if entry == 0 { return nil }
            let number = Self.number(in: entry)
            if entry & 0xFF == Self.tag(hash), owner(number) == user { return number }
            place = (place + 1) & mask
        }
    }

    /// Adds a user that is not there.
    mutating func insert(_ user: UserID, _ number: UInt32, _ owner: (UInt32) -> UserID) {
        let hash = Self.hash(user)
        let segment = Int(hash >> 56)
        if (segments[segment].count + 1) * 5 > segments[segment].places.count * 4 {
            grow(segment, owner)
        }
        Self.put((number + 1) << 8 | Self.tag(hash), hash, &segments[segment].places)
        segments[segment].count += 1
    }

    /// Takes a user away that is there.
    mutating func remove(_ user: UserID, _ owner: (UInt32) -> UserID) {
        let hash = Self.hash(user)
        let segment = Int(hash >> 56)
        let mask = segments[segment].places.count - 1
        var hole = Int(truncatingIfNeeded: hash) & mask
        while true {
            let entry = segments[segment].places[hole]
            precondition(entry != 0, "the user to remove must be in the index")
            if owner(Self.number(in: entry)) == user { break }
            hole = (hole + 1) & mask
        }
        segments[segment].count -= 1
        var place = hole
        while true {
            place = (place + 1) & mask
            let entry = segments[segment].places[place]
            if entry == 0 { break }
            let home = Int(truncatingIfNeeded: Self.hash(owner(Self.number(in: entry)))) & mask
            // The follower may move into the hole unless its home lies after the hole.
            if (place - home) & mask >= (place - hole) & mask {
                segments[segment].places[hole] = entry
                hole = place
            }
        }
        segments[segment].places[hole] = 0
    }

    private mutating func grow(_ segment: Int, _ owner: (UInt32) -> UserID) {
        let old = segments[segment].places
        var places = [UInt32](repeating: 0, count: old.count * 2)
        for entry in old where entry != 0 {
            Self.put(entry, Self.hash(owner(Self.number(in: entry))), &places)
        }
        segments[segment].places = places
    }

    private static func put(_ entry: UInt32, _ hash: UInt64, _ places: inout [UInt32]) {
        let mask = places.count - 1
        var place = Int(truncatingIfNeeded: hash) & mask
        while places[place] != 0 { place = (place + 1) & mask }
        places[place] = entry
    }
}
