import ClusterMetadata
import Coordination
import Environment
import Gateway
import KafkaMessages
import KafkaProtocol
import KafkaRecords
import ShareDelivery
import ShareGroups
import Testing

@testable import Simulator

/// One share session of the group `workers` for the partition of a ``ScriptedCluster``.
final class ScriptedWorker {
    let link: ClientLink
    private let cluster: ScriptedCluster
    private let member: String
    private let topicID: KafkaUUID
    private var epoch: Int32 = -1
    var version: Int16 = 2
    var isStrict = true
    /// The partitions that the next fetch adds to the session.
    var joining: [ShareFetchRequest.Topic] = []

    init(_ cluster: ScriptedCluster, on node: Int = 1, member: String? = nil, topic: String? = nil) throws {
        self.cluster = cluster
        self.member = member ?? "worker-\(cluster.world.clients.count)"
        topicID = try #require(cluster.metadata(on: node)?.topics[topic ?? cluster.world.topics[0].name]?.id)
        let link = try cluster.connect(to: node)
        // Behind a single address, each connection reaches a random node.
        while link.peer?.node != node - 1 {
            link.hangUp(cluster.world)
            link.open(to: node - 1, cluster.world)
            try cluster.run(until: "a node accepts the connection") { link.peer != nil }
        }
        self.link = link
    }

    func beginFetch(max: Int32 = 100, waitMilliseconds: Int32 = 300, minBytes: Int32 = 0) -> ScriptedCluster.Pending<ShareFetchResponse> {
        epoch += 1
        var request = ShareFetchRequest()
        (request.groupId, request.memberId, request.shareSessionEpoch) = ("workers", member, epoch)
        (request.maxWaitMs, request.maxRecords, request.shareAcquireMode) = (waitMilliseconds, max, isStrict ? 1 : 0)
        request.minBytes = minBytes
        request.topics = [.with { ($0.topicId, $0.partitions) = (topicID, [ShareFetchRequest.Partition()]) }]
        request.topics += exchange(&joining, with: [])
        return send(request)
    }

    @discardableResult func fetch(max: Int32 = 100) throws -> [Int64] { try finish(beginFetch(max: max)).offsets }

    func acknowledge(_ offsets: [Int64], _ verdict: DeliveryHistory.Verdict) throws {
        epoch += 1
        var (request, partition) = (ShareAcknowledgeRequest(), ShareAcknowledgeRequest.Partition())
        (request.groupId, request.memberId, request.shareSessionEpoch) = ("workers", member, epoch)
        partition.acknowledgementBatches = offsets.map { offset in
            .with { ($0.firstOffset, $0.lastOffset, $0.acknowledgeTypes) = (offset, offset, [verdict.rawValue]) }
        }
        request.topics = [.with { ($0.topicId, $0.partitions) = (topicID, [partition]) }]
        let codes = try finish(send(request)).topics.flatMap(\.partitions).map(\.errorCode)
        try #require(codes == [ErrorCode.none])
    }

    func finish<Response>(_ pending: ScriptedCluster.Pending<Response>) throws -> Response {
        try cluster.run(until: "the node responds") { pending.result != nil }
        return try #require(pending.result)
    }

    private func send<Message: RequestMessage>(_ request: Message) -> ScriptedCluster.Pending<Message.Response> {
        let pending = ScriptedCluster.Pending<Message.Response>()
        link.ask(request, version...version, cluster.world) { response, _ in pending.result = response }
        link.flush(cluster.world)
        return pending
    }
}

extension ShareFetchResponse {
    var offsets: [Int64] { topics.flatMap(\.partitions).flatMap(\.acquiredRecords).flatMap { $0.firstOffset...$0.lastOffset } }
}

extension ScriptedCluster {
    var deadLetterPartition: RaftGroupID { RaftGroupID(partition.rawValue + 1) }

    /// Creates the partition with its leader on node 1, and the state of the group `workers` at offset 0.
    func createQueue(records: Int, settings: [String: String] = [:], topicSettings: [String: String] = [:]) throws {
        try run(until: "the cluster has share groups") { metadata(on: 1)?.featureLevel ?? .first >= .shareGroups }
        try commit(.setGroupConfigs(group: "workers", settings.sorted { $0.key < $1.key }.map { ConfigUpdate(name: $0, value: $1) }))
        try createPartition(on: nodeIDs, configs: topicSettings)
        _ = try share(.initialize(epoch: 1, startOffset: 0))
        for _ in 0..<records { _ = try append(.record(), on: 1).get() }
    }

    func createDeadLetterTopic(configs: [String: String] = [:]) throws {
        let partitions = [PartitionRecord(group: deadLetterPartition, replicas: nodeIDs.reversed().map { NodeID(Int32($0)) })]
        let configs = configs.merging(["errors.deadletterqueue.group.enable": "true"]) { given, _ in given }
        try commit(.createTopic(TopicRecord(name: "dlq.jobs", id: KafkaUUID(high: 7, low: 7), partitions: partitions, configs: configs)))
    }

    func share(_ operation: ShareStateOperation = .describe(from: 0, rangesMax: 10), of group: String = "workers", on node: Int = 1) throws
        -> ShareStateResult
    {
        let request = ShareStateRequest(group: group, partition: partition, operation: operation)
        return try perform(on: node) { $0.gateway.shareStates.perform([request], done: $1) }[0].get()
    }

    func deadLetters() throws -> [Record] { try ShareGroupWorkload.records(of: deadLetterPartition, world) }
}
