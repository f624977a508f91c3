import ClusterMetadata
import Environment
import KafkaMessages
import KafkaProtocol
import KafkaRecords
import NIOCore
import Storage

/// Writes one large record to each partition of a topic, or waits for the records of others.
///
/// Like librdkafka, it requests metadata only after an error, and from the same node until that node closes the connection.
final class ProgressClient: SimulatedClient {
    enum Role {
        case writer
        case reader
    }

    private static let stepPause: Int64 = 50_000_000

    private(set) var isIdle = false

    private let index: Int
    private let role: Role
    private let topic: TopicRecord
    private let nodes: Int
    private let links: ClusterLinks
    private let metadataLink: ClientLink
    private var metadataNode: Int
    private var leaders: [Int32: Int] = [:]
    /// By partition: the offset after the record that a writer has written, or the high watermark that a reader has seen.
    private var ends: [Int32: Int64] = [:]

    init(index: Int, role: Role, topic: TopicRecord, firstNode: Int, nodes: Int, random: SeededRandom) {
        var random = random
        self.index = index
        self.role = role
        self.topic = topic
        self.nodes = nodes
        metadataNode = firstNode
        metadataLink = ClientLink(client: index, random: random.fork())
        links = ClusterLinks(client: index, topics: [], nodes: nodes, random: random)
    }

    /// Makes a reader skip the records that exist, which may have been deleted or be only in tiered storage.
    func seekToEnd(_ world: SimulatedWorld) {
        for (partition, record) in topic.partitions.enumerated() {
            ends[Int32(partition)] = world.replicas(of: record.group).map(\.highWatermark).max()
        }
    }

    var hasWritten: Bool { ends.count == topic.partitions.count }

    func hasRead(_ writer: ProgressClient) -> Bool { writer.ends.allSatisfy { ends[$0.key] ?? 0 >= $0.value } }

    func link(_ connection: UInt64) -> ClientLink? { metadataLink.leads(connection) ? metadataLink : links.link(connection) }

    func finish() { isIdle = true }

    func step(_ world: SimulatedWorld) {
        guard !isIdle else {
            metadataLink.hangUp(world)
            return links.hangUp(world)
        }
        world.wake(index, after: Self.stepPause)
        let open = topic.partitions.indices.map { Int32($0) }.filter { role == .reader || ends[$0] == nil }
        metadataLink.hangUpIfOverdue(world)
        if open.contains(where: { leaders[$0] == nil }) { requestMetadata(world) }
        for node in 0..<nodes {
            let led = open.filter { leaders[$0] == node }
            guard !led.isEmpty, let link = links.link(to: node, world) else { continue }
            link.hangUpIfOverdue(world)
            guard link.peer != nil, link.openCount == 0 else { continue }
            if role == .writer { produce(to: led, link, world) } else { fetch(from: led, link, world) }
            link.flush(world)
        }
    }

    private func requestMetadata(_ world: SimulatedWorld) {
        metadataLink.open(to: metadataNode, world)
        guard metadataLink.peer != nil, metadataLink.openCount == 0 else { return }
        var request = MetadataRequest()
        request.topics = [.with { $0.name = topic.name }]
        metadataLink.ask(request, 7...13, world) { [unowned self] response, _ in
            guard let response else { return metadataNode = (metadataNode + 1) % nodes }
            for partition in response.topics.flatMap(\.partitions) {
                leaders[partition.partitionIndex] = partition.leaderId > 0 ? NodeID(partition.leaderId).linkIndex : nil
            }
        }
        metadataLink.flush(world)
    }

    private func produce(to partitions: [Int32], _ link: ClientLink, _ world: SimulatedWorld) {
        var data = ProduceRequest.TopicProduceData()
        data.topicId = topic.id
        data.partitionData = partitions.map { partition in
            .with {
                $0.index = partition
                $0.records = .bytes(Self.largeBatch(at: world.queue.now))
            }
        }
        var request = ProduceRequest()
        request.acks = -1
        request.timeoutMs = 30_000
        request.topicData = [data]
        link.ask(request, 13...13, world) { [unowned self] response, _ in
            for result in response?.responses.flatMap(\.partitionResponses) ?? [] where result.errorCode == .none {
                ends[result.index] = result.baseOffset + 1
            }
            for partition in partitions { leaders[partition] = nil }
        }
    }

    private func fetch(from partitions: [Int32], _ link: ClientLink, _ world: SimulatedWorld) {
        let asked = partitions.map { partition in
            FetchRequest.FetchPartition.with {
                $0.partition = partition
                $0.fetchOffset = ends[partition] ?? 0
                $0.partitionMaxBytes = 1 << 20
            }
        }
        var request = FetchRequest()
        request.maxWaitMs = 500
        request.minBytes = 1
        request.topics = [FetchRequest.FetchTopic(topicId: topic.id, partitions: asked)]
        link.ask(request, 13...17, world) { [unowned self] response, _ in
            let results = response?.responses.flatMap(\.partitions) ?? []
            for partition in partitions {
                let result = results.first { $0.partitionIndex == partition }
                if let result { ends[partition] = max(ends[partition] ?? 0, result.highWatermark) }
                if result?.errorCode != ErrorCode.none { leaders[partition] = nil }
            }
        }
    }

    static func largeBatch(at now: Int64) -> ByteBuffer {
        var builder = RecordBatchBuilder()
        do throws(RecordsError) {
            let value = ByteBuffer(repeating: 1, count: NarrowLink.payloadBytesMax)
            try builder.append(key: nil, value: value, timestamp: SimulatedClock.epoch + now / 1_000_000)
            return try builder.finish()
        } catch {
            violated("a small batch can be built: \(error)")
        }
    }
}
