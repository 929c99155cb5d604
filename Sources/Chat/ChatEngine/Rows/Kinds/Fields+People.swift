import Bytes
import ChatModel

// The fields of the rows about accounts.

extension SubscriptionsRow: FieldRecord {
    package var fields: RowFields {
        let subscriptions = byDevice.sorted { $0.key < $1.key }.map {
            $0.value.fields.adding(["device": $0.key])
        }
        return ["subscriptions": subscriptions]
    }
}
