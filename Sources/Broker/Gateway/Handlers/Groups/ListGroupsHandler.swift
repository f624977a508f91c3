import Coordination
import Environment
import GroupCoordinator
import KafkaMessages
import KafkaProtocol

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
    let coordinatorClient: CoordinatorClient
    let workers: RequestWorkers

    private typealias Listed = ListGroupsResponse.ListedGroup

    static func admit(_ message: inout ListGroupsRequest, for access: Access) -> Admission<ListGroupsResponse> {
        // `handle` omits the groups that the client may not describe.
        .served
    }

    func handle(_ message: ListGroupsRequest, _ request: Request) {
        // The filters go to every shard, and a client may send long ones, so reduce them to the values that can match.
        let states = Self.few(message.statesFilter, of: Set(GroupState.allCases.map { $0.rawValue.lowercased() }))
        let types = Self.few(message.typesFilter, of: ["classic", "consumer", "share", "streams"])
        let shards = coordinatorClient.shardsLedHere(of: cluster.metadata.shards)
        let collector = Collector<Result<[Listed], CoordinatorError>>(count: shards.count) { parts in
            var response = ListGroupsResponse()
            for part in parts {
                switch part {
                case .success(let groups): response.groups += groups
                // The shard's leadership has just moved. Its new leader lists these groups.
                case .failure(.notCoordinator): break
                case .failure(let error): response.errorCode = ErrorCode(error, to: request.apiKey)
                }
            }
            if response.errorCode != .none { response.groups = [] }
            let access = accessControl.access(of: request)
            if !access.hasOnCluster(.describe) { response.groups.removeAll { !access.shows(.group, $0.groupId) } }
            response.sendSorted(to: request, on: workers)
        }
        for (position, shard) in shards.enumerated() {
            // Do not wait for elections: a shard without a leader has no groups to list.
            let list = CoordinatorCall<ConsumerGroups, [Listed]>(shard: shard) { $0.list(states: states, types: types, reply: $1, &$2) }
            coordinatorClient.ask(list, for: request, until: .origin) { collector.set(position, $0) }
        }
    }

    /// The known values in a filter. If there are none, one unknown value is kept, because an empty filter would match everything.
    private static func few(_ filter: [String], of known: Set<String>) -> [String] {
        let found = known.intersection(filter.lazy.map { $0.lowercased() })
        return found.isEmpty ? Array(filter.prefix(1)) : found.sorted()
    }
}
