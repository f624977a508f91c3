import Authorization
import ClusterMetadata
import Environment
import Gateway
import KafkaProtocol
import NIOCore
import PeerCalls
import Replication
import ShareDelivery

/// Finds, creates and writes to dead-letter topics. Confined to its core.
struct DeadLetterTargets {
    /// Why dead letters cannot be written, for the operator.
    struct Obstacle: Error { var reason: String }

    let runtime: CoreRuntime
    let localNode: LocalNode
    let cluster: ClusterState
    let liveCluster: LiveCluster
    let peerClient: any PeerClient
    let topicCreator: TopicCreator
    let controllerClient: ControllerClient
    let producerIDs: ProducerIDBlock
    let problems: NodeProblems
    let accessControl: AccessControl

    private static let responseMax: Duration = .seconds(5)

    /// Finds a topic that accepts dead letters, and creates it if that is enabled.
    func find(_ name: String, for source: String, done: @escaping (Result<TopicRecord, Obstacle>) -> Void) {
        let fail = { (reason: String) in done(.failure(Obstacle(reason: "topic \(name) \(reason)"))) }
        let prefix = ShareDeliveryConfigs.deadLetterPrefix
        let enable = TopicConfigs.deadLetterGroupEnable
        guard name.hasPrefix(cluster.settings[prefix]) else {
            return fail("does not start with \(cluster.settings[prefix]) (\(prefix.name))")
        }
        guard name != source else { return fail("is the topic of the failed records") }
        if let topic = cluster.metadata.topics[name] {
            guard enable.value(in: topic.configs) else { return fail("does not have \(enable.name)=true") }
            guard !cluster.policy(of: topic).settings.cleanup.compacts else { return fail("is compacted, which would lose dead letters") }
            return done(.success(topic))
        }
        guard cluster.settings[ShareDeliveryConfigs.deadLetterAutoCreate], PendingRestore(in: cluster.metadata) == nil else {
            return fail("does not exist")
        }
        var configs = [
            ConfigUpdate(name: enable.name, value: "true"), ConfigUpdate(name: TopicConfigs.cleanupPolicy.name, value: "delete"),
        ]
        if cluster.metadata.topics[source]?.writesToArchive == true {
            configs.append(ConfigUpdate(name: TopicConfigs.remoteStorageEnable.name, value: "true"))
        }
        topicCreator.createTopics([TopicCreation(name: name, id: topicCreator.newTopicID(), configs: configs)]) { result in
            switch result.map(\.first) {
            case .failure(let error): fail("cannot be created: \(error)")
            case .success(.failure(let error)): fail("cannot be created: \(error.message ?? "\(error.kind)")")
            case .success: fail("is being created")
            }
        }
    }

    /// The permission that the owner of a group's dead letters lacks; nil if it has all. Letters without copies only name the source.
    func denial(from source: String, to target: String, under settings: ShareDeliverySettings) -> String? {
        let owner = settings.deadLetterOwner
        let needed: [(AccessOperation, String)] = [(settings.copiesDeadLetters ? .read : .describe, source), (.write, target)]
        for (operation, topic) in needed where !accessControl.allows(owner, operation, onTopic: topic) {
            return "\(owner), who configured them, lacks \(operation) on topic \(topic)"
        }
        return nil
    }

    /// One step of the search for a batch that may have been written.
    func search(
        for write: DeadLetterWrite, in topic: TopicRecord, from start: Int64, done: @escaping (Result<DeadLetterFinding, Obstacle>) -> Void
    ) {
        let fail = { (reason: String) in done(.failure(Obstacle(reason: "partition \(topic.name)-\(write.partition) \(reason)"))) }
        guard let (partition, leader) = locate(write.partition, of: topic) else { return fail("has no leader") }
        let call = DeadLetterSearchCall(
            partition: partition, producerID: write.producerID, producerEpoch: write.producerEpoch, start: start)
        runtime.ask(for: Self.responseMax) {
            peerClient.send(call, to: leader, done: $0)
        } done: { (response: Result<DeadLetterFinding, ErrorCode>??) in
            guard let result = response ?? nil else { return fail("does not respond") }
            switch result {
            case .success(let finding): done(.success(finding))
            case .failure(let code): fail("cannot be searched for an earlier attempt: \(code)")
            }
        }
    }

    private func locate(_ index: Int32, of topic: TopicRecord) -> (partition: RaftGroupID, leader: NodeID)? {
        guard let partition = topic.partitions.dropFirst(Int(index)).first?.group else { return nil }
        return liveCluster.leader(of: partition).map { (partition, $0.node) }
    }

    /// - Parameter done: gets nil when the batch is committed.
    func append(_ batch: ByteBuffer, to topic: TopicRecord, partition index: Int32, done: @escaping (Obstacle?) -> Void) {
        let fail = { (reason: String) in done(Obstacle(reason: "partition \(topic.name)-\(index) \(reason)")) }
        guard let (partition, leader) = locate(index, of: topic) else { return fail("has no leader") }
        runtime.ask(for: Self.responseMax) {
            peerClient.send(DeadLettersCall(partition: partition, batch: batch), to: leader, done: $0)
        } done: { (response: ErrorCode??) in
            guard let code = response ?? nil else { return fail("does not respond") }
            if code.isNone { done(nil) } else { fail("rejects them: \(code)") }
        }
    }
}
