import ClusterMetadata
import Environment
import Gateway
import KafkaMessages
import KafkaProtocol
import KafkaRecords
import Mirror
import MirrorLinks
import NIOCore
import Node
import NodeFixtures
import Storage
import Testing

/// A node whose topic mirrors a ``ScriptedSource``. The test takes the controller's part, and sets the topic's phases.
final class MirrorFixture {
    let node: NodeFixture
    let source = ScriptedSource()
    var settings = LinkSettings()

    init(partitions: Int32 = 1, limits: Limits = Limits()) throws {
        // The controller must not end a drain by itself.
        var limits = limits
        (limits.links.pollInterval, limits.links.drainMax) = (.seconds(3600), .seconds(3600))
        node = try NodeFixture(partitions: partitions, limits: limits)
        source.partitions = partitions
        settings.bootstrap = [SourceAddress(host: "source.example", port: 9092)]
        node.reconfigure = { [connector = source.connector] in $0.sourceConnector = connector }
        try node.restart()
    }

    var topic: TopicRecord { get throws { try #require(node.cores[0].gateway.metadata.topics["t"]) } }
    var reports: [MirroredPartitionReport] { node.cores.flatMap { $0.mirrors?.reports ?? [] } }
    var report: MirroredPartitionReport { get throws { try #require(reports.first) } }

    func commit(_ commands: [MetadataCommand]) {
        node.cores[0].gateway.controllerClient.perform { _ in
            MetadataDecision(commands, true)
        } done: {
            if case .failure(let error) = $0 { Issue.record("\(error)") }
        }
        node.settle()
    }

    func enter(_ phase: MirrorPhase) throws {
        let id = try topic.id
        let before = node.cores[0].gateway.metadata.mirrors[id]
        var state = before?.entering(phase) ?? MirroredTopic(link: "old", sourceID: source.topicID, phase: phase)
        if phase.followsSource, before?.phase.followsSource == false { state.mirroredSince = state.serial }
        let link = MirrorLink(name: "old", sourceClusterID: "", isSourceMartlet: false, settings: settings)
        commit([.mirror(.setLink(link)), .mirror(.setTopics([(id, state)]))])
        try run()
    }

    func promote() throws {
        try enter(.draining)
        try run(for: .milliseconds(500))
        #expect(try report.phase == .drained)
        try enter(.promoted)
    }

    /// Lets the node and the source exchange all that they can, in steps of 100 ms.
    func run(for duration: Duration = .milliseconds(200)) throws {
        for _ in 0..<duration.milliseconds / 100 {
            node.advance(by: .milliseconds(100))
            source.endsPolls = true
            var rounds = 0
            while try source.serve() {
                (source.endsPolls, rounds) = (false, rounds + 1)
                try #require(rounds < 500, "the node sends requests without a pause")
                node.settle()
            }
        }
    }

    func send(_ batches: ByteBuffer...) throws -> NodeFixture.Client {
        let client = node.connect()
        for batch in batches {
            var request = NodeFixture.produce(batch)
            (request.acks, request.timeoutMs) = (1, 30_000)
            try node.send(request, version: 9, on: client)
        }
        return client
    }

    func results(_ client: NodeFixture.Client) throws -> [ProduceResponse.PartitionProduceResponse] {
        try run()
        return try node.answers(client, version: 9, as: ProduceResponse.self).map { $0.responses[0].partitionResponses[0] }
    }

    func produce(_ batch: ByteBuffer) throws -> ProduceResponse.PartitionProduceResponse { try #require(results(send(batch)).first) }

    func fetch(from offset: Int64, committedOnly: Bool = false) throws -> FetchResponse.PartitionData {
        var request = NodeFixture.fetch(from: offset)
        request.isolationLevel = committedOnly ? 1 : 0
        return try node.ask(request, version: 12, on: node.connect(), as: FetchResponse.self).responses[0].partitions[0]
    }

    func batches(from offset: Int64 = 0) throws -> [RecordBatch] {
        let found = try RecordBatch.all(in: fetch(from: offset).records?.buffer ?? ByteBuffer())
        return try found + (found.last.map { try batches(from: $0.header.nextOffset) } ?? [])
    }

    func end(ofEpoch epoch: Int32) throws -> OffsetForLeaderEpochResponse.EpochEndOffset {
        var request = OffsetForLeaderEpochRequest()
        request.topics = [.with { ($0.topic, $0.partitions) = ("t", [.with { $0.leaderEpoch = epoch }]) }]
        return try node.ask(request, version: 4, on: node.connect(), as: OffsetForLeaderEpochResponse.self).topics[0].partitions[0]
    }

    func offset(at timestamp: Int64) throws -> ListOffsetsResponse.ListOffsetsPartitionResponse {
        var request = ListOffsetsRequest.with { ($0.replicaId, $0.isolationLevel) = (-1, 1) }
        request.topics = [.with { ($0.name, $0.partitions) = ("t", [.with { $0.timestamp = timestamp }]) }]
        return try node.ask(request, version: 7, on: node.connect(), as: ListOffsetsResponse.self).topics[0].partitions[0]
    }

    var partition: Partition {
        get throws {
            let group = try topic.partitions[0].group
            return try #require(node.cores.compactMap { $0.engine.partition(group) }.first)
        }
    }
}

let recordTime: Int64 = 1_700_000_000_000

func batch(
    _ count: Int = 1, of value: String = "v", producer: Int64 = -1, sequence: Int32 = 0, isTransactional: Bool = false,
    codec: CompressionCodec = .none
) throws -> ByteBuffer {
    var options = RecordBatchBuilder.Options()
    if producer >= 0 { (options.producerID, options.producerEpoch, options.baseSequence) = (producer, 0, sequence) }
    (options.isTransactional, options.codec) = (isTransactional, codec)
    var builder = RecordBatchBuilder(options)
    for number in 0..<count {
        try builder.append(key: ByteBuffer(string: "\(number)"), value: ByteBuffer(string: value), timestamp: recordTime + Int64(number))
    }
    return try builder.finish()
}

func marker(of producer: Int64, commits: Bool) throws -> ByteBuffer {
    try RecordBatch.endOfTransaction(
        commits ? .commit(coordinatorEpoch: 0) : .abort(coordinatorEpoch: 0), producerID: producer, producerEpoch: 0, timestamp: recordTime)
}
