package import ChatEngine
import ChatModel
package import NodeCore
import Routing
import WireProtocol

/// Tells operators which conversations there are, and what an account has in them.
package struct Inventory: Feature {
    private let shards: Shards
    private let names: Names

    package init(shards: Shards, names: Names) { (self.shards, self.names) = (shards, names) }

    /// Handles ``InventoryCalls``.
    package func addRoutes(to routes: inout FeatureRoutes) {
        routes.read(InventoryCalls.listAllConversations) {
            try $1.inventory.conversationList(of: nil, $0.input)
        }
        routes.read(InventoryCalls.listAccountConversations) { call, queries in
            let (name, listing) = call.input
            return try queries.inventory.conversationList(
                of: queries.user(named: name, names).id, listing)
        }
        routes.read(InventoryCalls.showConversation) { try $1.inventory.summary(of: $0.input) }
        routes.read(InventoryCalls.showMembers) {
            try $1.inventory.memberList(of: $0.input.0, $0.input.1)
        }
        routes.read(InventoryCalls.previewDeletion) { call, queries in
            let (name, erases, cursor) = call.input
            return try queries.deletion.deletionPreview(
                of: queries.user(named: name, names).id, erasesMessages: erases, cursor: cursor)
        }
        routes.table.on(InventoryCalls.listKnownSecrets) { call, answer in
            shards.read(.all, for: .node, answer) {
                try $0.inventory.secrets(knownTo: $0.user(named: call.input, names).id)
            }
        }
    }
}
