import Coordination
import Environment
import GroupCoordinator
import KafkaMessages
import KafkaProtocol
import PeerCalls

/// ListGroups, v0-v5: the groups of all shards that this node leads, sorted by id.
///
/// - v1: throttle time. v3: flexible. v4: states, and a filter by them (KIP-518). v5: types, and a filter by them (KIP-848).
struct ListGroupsHandler: RequestHandler, Unaudited {
    static let versions: ClosedRange<Int16> = 0...5
    static let forwarding = ForwardingRule { planner in
        planner.start { (message: ListGroupsRequest) in planner.coordinators.listGroups(message, from: planner.servingNodes) }
    }

    let cluster: ClusterState
    let accessControl: AccessControl
    let shardLister: ShardLister
    let workers: RequestWorkers

    static func admit(_ message: inout ListGroupsRequest, for access: Access) -> Admission<ListGroupsResponse> {
        // `handle` omits the groups that the client may not describe.
        .served
    }

    func handle(_ message: ListGroupsRequest, _ request: Request) {
        // The filters go to every shard, and a client may send long ones, so reduce them to the values that can match.
        let states = Self.few(message.statesFilter, of: Set(GroupState.allCases.map { $0.rawValue.lowercased() }))
        let types = Self.few(message.typesFilter, of: ["classic", "consumer", "share", "streams"])
        shardLister.list(cluster.metadata.shards) {
            ListGroupsCall(shard: $0, states: states, types: types)
        } done: { groups, error in
            var response = ListGroupsResponse()
            response.groups = groups
            response.errorCode = error
            let access = accessControl.access(of: request)
            if !access.hasOnCluster(.describe) { response.groups.removeAll { !access.shows(.group, $0.groupId) } }
            response.sendSorted(to: request, on: workers)
        }
    }

    /// The known values in a filter. If there are none, one unknown value is kept, because an empty filter would match everything.
    private static func few(_ filter: [String], of known: Set<String>) -> [String] {
        let found = known.intersection(filter.lazy.map { $0.lowercased() })
        return found.isEmpty ? Array(filter.prefix(1)) : found.sorted()
    }
}
