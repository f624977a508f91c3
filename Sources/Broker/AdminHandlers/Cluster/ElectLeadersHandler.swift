import ClusterMetadata
import Environment
import Gateway
import KafkaMessages
import KafkaProtocol
import PeerCalls

/// ElectLeaders, v0-v2: transfers partitions to their preferred replicas (KIP-460).
///
/// - v1: the election type. v2: flexible.
/// - On request: says what an unclean election loses, and restarts nothing empty (`ReportsLoss` and `RefusesEmptyRestart`, Martlet
///   extensions).
///
/// The handler asks the present leaders to transfer, and waits for the result. A request for all partitions also returns the coordinators,
/// which in Kafka are leaders of partitions. For unclean elections see ``UncleanElection``.
struct ElectLeadersHandler: RequestHandler {
    static let versions: ClosedRange<Int16> = 0...2
    static let forwarding = ForwardingRule.never

    let runtime: CoreRuntime
    let localNode: LocalNode
    let liveCluster: LiveCluster
    let peerClient: any PeerClient
    let cluster: ClusterState
    let leaderWaits: LeaderWaits

    private typealias Place = UncleanElection.Place

    private static let retry: Duration = .milliseconds(50)
    /// The leaders are asked again at this interval, because a request can be lost and a leader can change.
    private static let repeatInterval: Duration = .seconds(1)
    /// Leaders transfer many partitions gradually. The wait ends before the Java client's default request timeout.
    private static let transferWaitMax: Duration = .seconds(25)

    static func admit(_ message: inout ElectLeadersRequest, for access: Access) -> Admission<ElectLeadersResponse> {
        let asked = message.topicPartitions ?? []
        return access.toCluster(.alter) { refusal(of: asked, $0, $0.message) }
    }

    func handle(_ message: ElectLeadersRequest, _ request: Request) {
        guard (0...1).contains(message.electionType) else { return Self.refuse(message, request) }
        guard let places = Self.places(message, cluster.metadata, request.context) else {
            return request.respond(ElectLeadersResponse.with { $0.errorCode = .policyViolation })
        }
        let listsAll = message.topicPartitions != nil
        if message.electionType == 0 {
            let wait = min(.milliseconds(Int64(max(0, message.timeoutMs))), Self.transferWaitMax)
            if !listsAll { requestTransfers(of: cluster.metadata.coordinators.flatMap(\.groups)) }
            finish(places, places.map { state(of: $0) }, listsAll: listsAll, until: runtime.now + wait, transferAt: runtime.now, request)
        } else {
            let wait = leaderWaits.timeout(requestedMilliseconds: message.timeoutMs)
            UncleanElection(
                places, refusesEmptyRestart: message.refusesEmptyRestart, within: wait, runtime: runtime, localNode: localNode,
                liveCluster: liveCluster, peerClient: peerClient, cluster: cluster
            ) { outcomes in
                Self.respond(outcomes.filter { listsAll || $0.code != .electionNotNeeded }, reportsLoss: message.reportsLoss, request)
            }.start()
        }
    }

    /// The requested partitions without duplicates; nil if they exceed the request's work limit.
    private static func places(_ message: ElectLeadersRequest, _ image: MetadataImage, _ context: RequestContext) -> [Place]? {
        guard let asked = message.topicPartitions else { return image.topicNamesInOrder.flatMap { UncleanElection.places($0, nil, image) } }
        var seen: Set<NamedPartition> = []
        var places: [Place] = []
        for topic in asked {
            let named = UncleanElection.places(topic.topic, topic.partitions, image)
            guard context.take(work: 1 + named.count) else { return nil }
            for place in named where seen.insert(NamedPartition(place.topic, place.index)).inserted { places.append(place) }
        }
        return places
    }

    private static func refuse(_ message: ElectLeadersRequest, _ request: Request) {
        request.respond(refusal(of: message.topicPartitions ?? [], .invalidRequest, "Unknown election type \(message.electionType)"))
    }

    private static func refusal(
        of asked: [ElectLeadersRequest.TopicPartitions], _ code: ErrorCode, _ text: String
    ) -> ElectLeadersResponse {
        .with {
            $0.errorCode = code
            $0.replicaElectionResults = asked.map { topic in
                .with {
                    $0.topic = topic.topic
                    $0.partitionResult = topic.partitions.map { index in
                        .with {
                            $0.partitionId = index
                            $0.errorCode = code
                            $0.errorMessage = text
                        }
                    }
                }
            }
        }
    }

    /// ELECTION_NOT_NEEDED if the preferred replica leads, `.none` if it may still become the leader, and otherwise an error.
    private func state(of place: Place) -> ErrorCode {
        guard let partition = cluster.metadata.partition(place.topic, place.index) else { return .unknownTopicOrPartition }
        guard let wanted = cluster.metadata.leader(among: partition.replicas), !liveCluster.isLost(wanted) else {
            return .preferredLeaderNotAvailable
        }
        return liveCluster.leader(of: partition.group)?.node == wanted ? .electionNotNeeded : .none
    }

    private func requestTransfers(of groups: [RaftGroupID]) {
        var led: [NodeID: [RaftGroupID]] = [:]
        for (group, leader) in zip(groups, liveCluster.leaders(of: groups)) {
            if let leader { led[leader.node, default: []].append(group) }
        }
        for (node, groups) in led.sorted(by: { $0.key < $1.key }) {
            // The result shows in the table of leaders, so nothing waits for the response.
            let stopWaiting = peerClient.send(LedGroupsCall(groups: groups, electsPreferred: true), to: node) { _ in }
            stopWaiting()
        }
    }

    /// - Parameters:
    ///   - listsAll: whether the response also lists the partitions that needed no election.
    ///   - transferAt: when to ask the leaders next.
    private func finish(
        _ places: [Place], _ before: [ErrorCode], listsAll: Bool, until deadline: Instant, transferAt: Instant, _ request: Request
    ) {
        let now = zip(places, before).map { place, code in code == .none ? state(of: place) : code }
        let isDue = runtime.now >= transferAt
        if isDue {
            let open = zip(places, now).filter { $0.1 == .none }
            requestTransfers(of: open.compactMap { place, _ in cluster.metadata.partition(place.topic, place.index)?.group })
        }
        let nextTransfer = isDue ? runtime.now + Self.repeatInterval : transferAt
        let isOpen = zip(before, now).contains { $0 == .none && $1 == .none }
        guard !isOpen || runtime.now >= deadline else {
            _ = runtime.setTimer(at: runtime.now + Self.retry) {
                finish(places, before, listsAll: listsAll, until: deadline, transferAt: nextTransfer, request)
            }
            return
        }
        let outcomes = zip(places, zip(before, now)).map { place, states -> UncleanElection.Outcome in
            let (old, new) = states
            // The election has succeeded if the preferred replica became the leader during the wait.
            let code: ErrorCode = old == .none ? (new == .electionNotNeeded ? .none : .preferredLeaderNotAvailable) : old
            let message =
                switch code {
                case .unknownTopicOrPartition: place.unknown(in: cluster.metadata)
                case .preferredLeaderNotAvailable: "The preferred leader was not available."
                default: code.message
                }
            return UncleanElection.Outcome(topic: place.topic, index: place.index, code: code, message: code == .none ? nil : message)
        }
        Self.respond(outcomes.filter { listsAll || $0.code != .electionNotNeeded }, request)
    }

    private static func respond(_ outcomes: [UncleanElection.Outcome], reportsLoss: Bool = false, _ request: Request) {
        var response = ElectLeadersResponse()
        for outcome in outcomes {
            let result = ElectLeadersResponse.PartitionResult.with {
                $0.partitionId = outcome.index
                $0.errorCode = outcome.code
                $0.errorMessage = outcome.message
                guard reportsLoss, let loss = outcome.loss else { return }
                $0.restartsEmpty = loss.restartsEmpty
                $0.lostEpoch = loss.epoch ?? -1
            }
            if response.replicaElectionResults.last?.topic == outcome.topic {
                response.replicaElectionResults[response.replicaElectionResults.count - 1].partitionResult.append(result)
            } else {
                response.replicaElectionResults.append(
                    .with {
                        $0.topic = outcome.topic
                        $0.partitionResult = [result]
                    })
            }
        }
        request.respond(response)
    }
}
