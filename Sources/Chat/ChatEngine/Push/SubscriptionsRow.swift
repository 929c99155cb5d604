import Bytes
import ChatModel
import LSMTree

/// The push subscriptions of a user's devices. They share a row so that a Bloom filter can pass
/// over the members of a large group who have none.
struct SubscriptionsRow: StoredRow {
    var byDevice: [DeviceID: PushSubscription] = [:]

    var ascending: [(key: DeviceID, value: PushSubscription)] {
        byDevice.sorted { $0.key < $1.key }
    }

    static func read(_ view: some RowView, _ user: UserID) throws -> SubscriptionsRow {
        try view.row(.accounts, KeySchema.subscriptions(user)) ?? SubscriptionsRow()
    }
}

extension SubscriptionsRow {
    init(from reader: inout ByteReader) throws(DecodeError) {
        self.init()
        for _ in 0..<(try reader.readCount(max: reader.remaining)) {
            let device: DeviceID = try reader.readID()
            byDevice[device] = try PushSubscription(from: &reader)
        }
    }

    func write(to writer: inout ByteWriter) {
        writer.write(varint: UInt64(byDevice.count))
        for (device, subscription) in ascending {
            writer.write(id: device)
            subscription.write(to: &writer)
        }
    }
}
