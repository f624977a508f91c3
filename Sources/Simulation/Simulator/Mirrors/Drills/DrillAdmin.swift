import ArchiveFormat
import ClusterMetadata
import Environment
import KafkaMessages
import KafkaProtocol
import KafkaRecords
import Mirror
import NIOCore
import RecordFormats

/// The operator's requests in a ``Drill``. Each runs the simulation, and is repeated until it has succeeded.
struct DrillAdmin {
    /// Kafka's resource types for settings.
    private static let brokerResource: Int8 = 4
    private static let groupResource: Int8 = 32

    let cluster: LinkedCluster
    let pair: ClusterPair

    init(of cluster: LinkedCluster, _ pair: ClusterPair) {
        self.cluster = cluster
        self.pair = pair
    }

    var world: SimulatedWorld { cluster.world }

    /// From the running nodes, because the cluster's record of commits ends with a loss.
    var image: MetadataImage { HealthTruth.newestImage(in: world) }

    var partitionGroups: [RaftGroupID] {
        let image = image
        return image.topicNamesInOrder.flatMap { image.topics[$0]?.partitions ?? [] }.map(\.group)
    }

    /// - Parameter group: the request goes to its coordinator; nil sends it to any node.
    @discardableResult
    func send<Message: RequestMessage>(
        _ request: Message, version: Int16, toCoordinatorOf group: String? = nil, until isDone: (Message.Response) -> Bool
    ) throws(SimulationFailure) -> Message.Response {
        var responses: [Message.Response] = []
        try pair.wait(every: .milliseconds(100)) { () throws(SimulationFailure) in
            let client = RoamingClient("operator", in: cluster, pair)
            defer { client.close() }
            let result: Result<Message.Response, SourceFailure> = try client.result { done in
                guard let group else { return client.kafka.sendToAny(request, versions: version...version, done: done) }
                client.kafka.send(request, toCoordinatorOf: group, versions: version...version, done: done)
            }
            guard let response = client.response(result), isDone(response) else {
                return "\(Message.apiKey) fails on the \(cluster): \(result)"
            }
            responses.append(response)
            return nil
        }
        return responses[0]
    }

    // MARK: - Topics and settings

    @discardableResult
    func createTopic(
        _ name: String, partitions: Int32 = 1, replicas: Int16, configs: [String: String] = [:], validateOnly: Bool = false
    ) throws(SimulationFailure) -> CreateTopicsResponse {
        var request = CreateTopicsRequest.with {
            $0.validateOnly = validateOnly
            $0.timeoutMs = 1000
        }
        request.topics = [
            .with {
                $0.name = name
                $0.numPartitions = partitions
                $0.replicationFactor = replicas
            }
        ]
        request.topics[0].configs = configs.sorted { $0.key < $1.key }.map { name, value in
            .with {
                $0.name = name
                $0.value = value
            }
        }
        // An attempt without a response may have created the topic.
        let accepted: [ErrorCode] = validateOnly ? [.none] : [.none, .topicAlreadyExists]
        return try send(request, version: 7) { $0.topics.allSatisfy { accepted.contains($0.errorCode) } }
    }

    func createTiered(_ partition: PairedPartition, replicas: Int16, configs: [String: String] = [:]) throws(SimulationFailure) {
        try createTopic(partition.topic, replicas: replicas, configs: configs.merging(["remote.storage.enable": "true"]) { $1 })
    }

    /// - Parameter group: nil for the cluster-wide settings.
    func configure(_ updates: [ConfigUpdate], ofGroup group: String? = nil) throws(SimulationFailure) {
        var resource = IncrementalAlterConfigsRequest.AlterConfigsResource()
        resource.resourceType = group == nil ? Self.brokerResource : Self.groupResource
        resource.resourceName = group ?? ""
        resource.configs = updates.map { update in
            .with {
                $0.name = update.name
                $0.value = update.value
                $0.configOperation = update.value == nil ? 1 : 0
            }
        }
        let request = IncrementalAlterConfigsRequest.with { $0.resources = [resource] }
        try send(request, version: 1) { $0.responses.allSatisfy(\.errorCode.isNone) }
    }

    /// All records that a consumer gets.
    func read(_ partition: PairedPartition) throws(SimulationFailure) -> [Record] {
        let client = RoamingClient("auditor", in: cluster, pair)
        defer { client.close() }
        var offset = Int64(0)
        var records: [Record] = []
        try pair.wait(every: .milliseconds(5)) { () throws(SimulationFailure) in
            let data = try client.result { client.fetch(partition, from: offset, isCommitted: false, done: $0) }
            for batch in try LoggedBatch.all(in: data?.records?.buffer ?? ByteBuffer()) {
                records += batch.records
                offset = batch.header.nextOffset
            }
            if let data, data.errorCode == .none, offset >= data.highWatermark { return nil }
            return "\(partition) on the \(cluster) cannot be read at offset \(offset): \(client.lastError)"
        }
        return records
    }

    // MARK: - Offsets

    func committedOffsets(of group: String) throws(SimulationFailure) -> [String: [Int32: Int64]] {
        let request = OffsetFetchRequest.with {
            $0.groupId = group
            $0.topics = nil
        }
        var offsets: [String: [Int32: Int64]] = [:]
        for topic in try send(request, version: 7, toCoordinatorOf: group, until: { $0.errorCode.isNone }).topics {
            for partition in topic.partitions { offsets[topic.name, default: [:]][partition.partitionIndex] = partition.committedOffset }
        }
        return offsets
    }

    func commit(_ offsets: [String: [RecoveryPoint.Offset]], of group: String, memberID: String = "") throws(SimulationFailure) {
        var request = OffsetCommitRequest.with {
            $0.groupId = group
            $0.memberId = memberID
        }
        for (name, entries) in offsets.sorted(by: { $0.key < $1.key }) {
            var topic = OffsetCommitRequest.OffsetCommitRequestTopic()
            topic.name = name
            topic.partitions = entries.map { entry in
                .with {
                    $0.partitionIndex = entry.partition
                    $0.committedOffset = entry.offset
                }
            }
            request.topics.append(topic)
        }
        try send(request, version: 9, toCoordinatorOf: group) { $0.topics.flatMap(\.partitions).allSatisfy(\.errorCode.isNone) }
    }

    // MARK: - Schemas

    @discardableResult
    func callRegistry(_ method: String, _ target: String, _ body: String = "") throws(SimulationFailure) -> JSONValue {
        let response = try send(DescribeClusterRequest(registry: method, target, body), version: 2) { $0.registryStatus < 500 }
        return try response.registryJSON()
    }

    /// Keeps the ids, as `martlet schemas import` does.
    func importSchemas(_ schemas: [Int: String]) throws(SimulationFailure) {
        try callRegistry("PUT", "/mode/\(DrillNames.subject)", #"{"mode":"IMPORT"}"#)
        for (id, schema) in schemas.sorted(by: { $0.key < $1.key }) {
            let body = #"{"id":\#(id),"schema":\#(JSONValue.string(schema).compactText)}"#
            try callRegistry("POST", "/subjects/\(DrillNames.subject)/versions", body)
        }
        try callRegistry("PUT", "/mode/\(DrillNames.subject)", #"{"mode":"READWRITE"}"#)
    }
}

extension DescribeClusterRequest {
    init(registry method: String, _ target: String, _ body: String) {
        self = .with {
            $0.registryMethod = method
            $0.registryTarget = target
            $0.registryBody = ByteBuffer(string: body)
        }
    }
}

extension DescribeClusterResponse {
    /// - Throws: if the registry has rejected the request.
    func registryJSON() throws(SimulationFailure) -> JSONValue {
        let parsed = Result { try JSONValue(parsing: Array(buffer: registryBody)[...]) }
        guard registryStatus == 200, case .success(let json) = parsed else {
            throw SimulationFailure(.safety, "the registry responds with status \(registryStatus): \(String(buffer: registryBody))")
        }
        return json
    }
}
