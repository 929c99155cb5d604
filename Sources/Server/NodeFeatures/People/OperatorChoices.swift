import ChatEngine
import ChatModel
import NodeCore
import Routing
import Session
import WireProtocol

/// Shows and changes the settings that are kept with the data.
package struct OperatorChoices: Feature {
    package init() {}

    /// Handles ``SettingsCalls``.
    package func addRoutes(to routes: inout FeatureRoutes) {
        routes.plan(SettingsCalls.getSettings) { try make([], by: $0.asker?.user, $1) }
        routes.plan(SettingsCalls.updateSettings) { try make($0.input, by: $0.asker?.user, $1) }
    }

    private func make(_ changes: [ServerChange], by asker: UserID?, _ queries: Queries) throws
        -> Plan<SettingsCalls.Choices>
    {
        try queries.prefetch(queries.admission.defaultGroups()) {
            try queries.group($0, asker: nil)
        }
        var closed: [ConversationID] = []
        for case .setDefaultGroup(let group, true) in changes {
            guard try queries.group(group, asker: nil) != nil else {
                throw ServiceError(
                    .notFound, field: "addGroup", "no such open group; its owner can open it")
            }
            // Default groups that were closed are not shown, and must not count to the limit.
            closed = try queries.admission.defaultGroups().filter { id in
                try queries.unlessSilent { try queries.group(id, asker: nil) == nil } == true
            }
        }
        let all = closed.map { ServerChange.setDefaultGroup($0, false) } + changes
        try queries.admission.checkRoom(for: all)
        return .change(all.map(PeopleCommand.server)) { queries in
            let ids = try queries.admission.defaultGroups()
            let groups = try queries.collect(ids) { try queries.group($0, asker: asker) }
            var choices = SettingsCalls.Choices()
            choices.membersMayInvite = try queries.admission.membersMayInvite()
            choices.needsInvitation = try queries.admission.needsInvitation()
            choices.secondFactor = try queries.secondFactor.requirement()
            (choices.defaultGroups, choices.isPartial) = (groups.values, groups.isPartial)
            return choices
        }
    }
}
