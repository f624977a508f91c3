import AdminProtocol
import enum ClusterMetadata.NodeState
package import KafkaClient
import KafkaMessages
package import KafkaProtocol
import Placement

extension KafkaClient {
    /// How long a transient refusal must last before a command gives up.
    private static let preflightPatience: Duration = .seconds(3)
    /// How long a single node has to report its state.
    private static let statePatience: Duration = .seconds(5)

    /// Plans a change on the cluster's current layout. Changes nothing.
    package func preflight<Plan: Sendable>(
        note: @Sendable (String) -> Void, _ plan: @Sendable (ClusterLayout) throws(CommandRefusal) -> Plan
    ) async throws -> Plan {
        var deadline: ContinuousClock.Instant?
        var noted: Set<Int32> = []
        while true {
            var layout = try await layout()
            for id in layout.nodes.keys.sorted() where layout.isUp(id) {
                layout.nodes[id]?.state = await state(of: id, noted: &noted, note: note)
            }
            do throws(CommandRefusal) {
                return try plan(layout)
            } catch {
                let end = deadline ?? .now + Self.preflightPatience
                deadline = end
                guard error.isTransient, ContinuousClock.now < end else { throw error }
            }
            try await Task.sleep(for: .milliseconds(300))
        }
    }

    /// Throws if the cluster reports that it hides topics from this user, for commands that must consider every partition.
    package func requireAllTopics() async throws(KafkaClientError) {
        let account = try await retrying { () async throws(KafkaClientError) in try await self.connection(to: .any).account() }
        if account.node != nil, let blindSpot = account.blindSpot { throw .invalid(blindSpot) }
    }

    /// The layout as the controller sees it, without the nodes' states, which cost a request per node.
    package func layout() async throws(KafkaClientError) -> ClusterLayout {
        try await retrying { () async throws(KafkaClientError) in try await self.layoutOnce() }
    }

    private func layoutOnce() async throws(KafkaClientError) -> ClusterLayout {
        // The controller may have changed since the last call.
        _ = try await cluster()
        // Metadata lists the old and the new replicas of a reassignment, which may begin or end between two requests.
        let earlier = try await reassignments()
        let request = MetadataRequest.with {
            $0.topics = nil
            $0.allowAutoTopicCreation = false
        }
        let view = ClusterView(try await send(request, to: .controller))
        try view.requireDirectListener()
        var moves = earlier.merging(try await reassignments()) { _, later in later }
        var nodes = Dictionary(view.brokers.map { ($0.id, ClusterLayout.Node(rack: $0.rack)) }) { first, _ in first }
        var minimums = InSyncMinimums()
        if try await version(of: DescribeClusterRequest.self, at: .controller) ?? 0 >= 2 {
            let response = try await send(DescribeClusterRequest.with { $0.includeFencedBrokers = true }, to: .controller)
            let status = try await DescribeNode().send(with: self, to: .controller) ?? response
            minimums = InSyncMinimums(status)
            for broker in response.brokers {
                nodes[broker.brokerId] = ClusterLayout.Node(broker, in: status)
            }
            for topic in status.moves {
                for (index, former) in zip(topic.partitions, topic.former) {
                    moves[TopicPartition(topic.topic, index)]?.move.voters = former.nodes
                }
            }
        }
        let partitions = view.topics.flatMap { topic in
            topic.partitions.map { partition in
                let place = TopicPartition(topic.name, partition.index)
                let move = moves[place]?.move
                let replicas = (moves[place]?.replicas ?? partition.replicas).filter { !(move?.removing.contains($0) ?? false) }
                return ClusterLayout.Partition(
                    place: place, replicas: replicas, hasLeader: partition.leader >= 0, move: move,
                    mayBeLedAlone: minimums.mayLeadAlone(place))
            }
        }
        return ClusterLayout(nodes: nodes, partitions: partitions)
    }

    private func reassignments() async throws(KafkaClientError) -> [TopicPartition: (replicas: [Int32], move: ClusterLayout.Move)] {
        let response = try await send(ListPartitionReassignmentsRequest.with { $0.topics = nil }, to: .controller)
        try response.errorCode.require("partition reassignments", response.errorMessage)
        var moves: [TopicPartition: (replicas: [Int32], move: ClusterLayout.Move)] = [:]
        for topic in response.topics {
            for partition in topic.partitions {
                moves[TopicPartition(topic.name, partition.partitionIndex)] = (
                    partition.replicas, ClusterLayout.Move(adding: partition.addingReplicas, removing: partition.removingReplicas)
                )
            }
        }
        return moves
    }

    /// Active if the node cannot be reached from here, or the user may not read its settings.
    /// - Parameter noted: the nodes whose failure has been printed.
    private func state(of node: Int32, noted: inout Set<Int32>, note: @Sendable (String) -> Void) async -> NodeState {
        let request = DescribeConfigsRequest(stateOf: node)
        do throws(KafkaClientError) {
            let configs = try await send(request, to: .node(node), timeout: Self.statePatience).results.first?.configs
            return configs?.first { $0.name == NodeState.setting }?.value.flatMap(NodeState.init) ?? .active
        } catch {
            if noted.insert(node).inserted { note("cannot read the state of node \(node): \(error)") }
            return .active
        }
    }

    /// Starts reassignments, which may change the replication factor. A nil target cancels one. With no targets, it only checks ACLs.
    /// - Parameter isPlanned: the targets are no manual placement.
    package func reassign(_ targets: [TopicPartition: [Int32]?], isPlanned: Bool = false) async throws(KafkaClientError) {
        let request = AlterPartitionReassignmentsRequest.with { request in
            request.isPlanned = isPlanned
            request.topics = Dictionary(grouping: targets, by: \.key.topic).sorted { $0.key < $1.key }.map { topic, targets in
                .with {
                    $0.name = topic
                    $0.partitions = targets.sorted { $0.key < $1.key }.map { target in
                        .with {
                            $0.partitionIndex = target.key.partition
                            $0.replicas = target.value
                        }
                    }
                }
            }
        }
        try await retrying { () async throws(KafkaClientError) in
            let response = try await self.send(request, to: .controller)
            try response.errorCode.require("partition reassignments", response.errorMessage)
            for topic in response.responses {
                for partition in topic.partitions {
                    try partition.errorCode.require("\(topic.name)-\(partition.partitionIndex)", partition.errorMessage)
                }
            }
        }
    }

    /// The nodes that vote in the metadata quorum, and with it in the coordinator shards.
    package func voters() async throws(KafkaClientError) -> [Int32] {
        try await retrying { () async throws(KafkaClientError) in
            let response = try await self.send(DescribeQuorumRequest.ofMetadata, to: .controller)
            try response.errorCode.require("the metadata quorum", response.errorMessage)
            guard let quorum = response.topics.first?.partitions.first else { throw .invalid("the metadata quorum was not described") }
            try quorum.errorCode.require("the metadata quorum", quorum.errorMessage)
            return Set(quorum.currentVoters.map(\.replicaId)).sorted()
        }
    }
}

extension DescribeConfigsRequest {
    fileprivate init(stateOf node: Int32) {
        self.init()
        resources = [
            .with {
                $0.resourceType = 4
                $0.resourceName = "\(node)"
                $0.configurationKeys = [NodeState.setting]
            }
        ]
    }
}

extension ClusterLayout.Node {
    fileprivate init(_ broker: DescribeClusterResponse.DescribeClusterBroker, in status: DescribeClusterResponse) {
        // A node is fenced only after seconds of silence. Martlet also reports which nodes it hears now.
        let isHeard = status.nodeId < 0 || status.nodeId == broker.brokerId || status.heardNodes.contains(broker.brokerId)
        self.init(rack: broker.rack, isUp: isHeard && !broker.isFenced)
        guard let node = status.nodeStates.first(where: { $0.nodeId == broker.brokerId }) else { return }
        isCordoned = node.isCordoned
        isWronglyAdvertised = node.isWronglyAdvertised
        if node.volumeBytes > 0 {
            disk = DiskSpace(volumeBytes: node.volumeBytes, storedBytes: node.storedBytes, roomBytes: node.roomBytes)
        }
    }
}

extension ErrorCode {
    /// Throws unless this is no error.
    package func require(_ about: String, _ detail: String?) throws(KafkaClientError) {
        if !isNone { throw .refused(self, about: about, detail: detail) }
    }
}
