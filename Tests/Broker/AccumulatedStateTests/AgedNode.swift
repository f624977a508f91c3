import CStepCounter
import ClusterMetadata
import Coordination
import Environment
import Gateway
import GroupCoordinator
import KafkaMessages
import KafkaProtocol
import KafkaRecords
import NIOCore
import Node
import NodeFixtures
import Raft
import RecordLog
import Replication
import ShareDelivery
import ShareGroups
import SimulatedDisk
import Storage
import Testing
import TransactionCoordinator

/// What applications leave behind.
enum Leftover: CaseIterable {
    case groups, offsets, transactionalIDs, producers, shareGroups, segments
    /// Groups that are also copied to `__consumer_offsets`.
    case exportedGroups
}

/// A node with one coordinator shard of each kind, on which clients leave one kind of state behind.
final class AgedNode {
    let fixture: NodeFixture
    private let kind: Leftover
    /// How many leftovers clients have created.
    private var created = 0

    /// Of a group of the kind `offsets`.
    private static let offsetsPerGroup = 20
    private static let firstTimestamp: Int64 = 1_700_000_000_000

    init(_ kind: Leftover, count: Int) throws {
        var limits = Limits()
        limits.groups.shards = 1
        // The cache of recent records has a limit of its own, which these tiny batches would not reach.
        if kind == .segments { limits.recordLog.tailBytesMax = 16 << 10 }
        self.kind = kind
        fixture = try NodeFixture(partitions: kind == .offsets ? Int32(Self.offsetsPerGroup) : 1, limits: limits)
        switch kind {
        case .exportedGroups: try set(BrokerConfigs.offsetsTopicEnable.name, to: "true", ofType: 4, named: "")
        case .segments: try set("segment.ms", to: "1", ofType: 2, named: NodeFixture.topic)
        case .shareGroups: _ = try fixture.ask(try Self.produce(as: -1), version: 9, on: fixture.connect(), as: ProduceResponse.self)
        // The first request creates the shards.
        case .transactionalIDs: try add(1)
        default: break
        }
        try add(count - created)
    }

    private func set(_ key: String, to value: String, ofType type: Int8, named name: String) throws {
        var resource = IncrementalAlterConfigsRequest.AlterConfigsResource()
        resource.resourceType = type
        resource.resourceName = name
        resource.configs = [.with { ($0.name, $0.value) = (key, value) }]
        let request = IncrementalAlterConfigsRequest.with { $0.resources = [resource] }
        let response: IncrementalAlterConfigsResponse = try fixture.ask(request, version: 1, on: fixture.connect())
        try #require(response.responses.map(\.errorCode) == [.none])
    }

    // MARK: - Leftovers

    /// Creates leftovers with names that are scattered over the table.
    func add(_ count: Int) throws {
        let numbers = created..<created + count
        created += count
        let name = { (number: Int) in "leftover-\(number * 618_034 % 1_000_003)" }
        switch kind {
        case .groups, .exportedGroups, .offsets:
            var topic = OffsetCommitRequest.OffsetCommitRequestTopic()
            topic.name = NodeFixture.topic
            topic.partitions = (0..<(kind == .offsets ? Self.offsetsPerGroup : 1)).map { index in .with { $0.partitionIndex = Int32(index) }
            }
            let requests = numbers.map { number in OffsetCommitRequest.with { ($0.groupId, $0.topics) = (name(number), [topic]) } }
            try send(requests, version: 8) { $0.topics[0].partitions[0].errorCode }
        case .transactionalIDs:
            let requests = numbers.map { number in
                InitProducerIdRequest.with { ($0.transactionalId, $0.transactionTimeoutMs) = (name(number), 60_000) }
            }
            try send(requests, version: 2) { $0.errorCode }
        case .producers:
            try send(try numbers.map { try Self.produce(as: Int64($0) + 1_000_000) }, version: 9) {
                $0.responses[0].partitionResponses[0].errorCode
            }
        case .segments:
            try send(try numbers.map { try Self.produce(as: -1, at: Self.firstTimestamp + 2 * Int64($0)) }, version: 9) {
                $0.responses[0].partitionResponses[0].errorCode
            }
        case .shareGroups:
            let requests = numbers.map { number in
                AlterShareGroupOffsetsRequest.with {
                    $0.groupId = name(number)
                    $0.topics = [.with { ($0.topic, $0.partitions) = (NodeFixture.topic, [.init()]) }]
                }
            }
            try send(requests, version: 0) { $0.errorCode.isNone ? $0.topics[0].partitions[0].errorCode : $0.errorCode }
        }
    }

    /// The node regularly asks the coordinators whether they know of it.
    func openTransaction() throws {
        let client = fixture.connect()
        let initialization = InitProducerIdRequest.with { ($0.transactionalId, $0.transactionTimeoutMs) = ("open", 60_000) }
        let producer: InitProducerIdResponse = try fixture.ask(initialization, version: 2, on: client)
        var request = try Self.produce(as: producer.producerId, isTransactional: true)
        request.transactionalId = "open"
        try send([request], version: 12) { $0.responses[0].partitionResponses[0].errorCode }
    }

    /// Looks for the first record, which every segment's timestamps could hold.
    func lookUpByTime() throws {
        let partition = ListOffsetsRequest.ListOffsetsPartition.with { $0.timestamp = Self.firstTimestamp }
        let request = ListOffsetsRequest.with {
            $0.replicaId = -1
            $0.topics = [.with { ($0.name, $0.partitions) = (NodeFixture.topic, [partition]) }]
        }
        try send([request], version: 5) { $0.topics[0].partitions[0].errorCode }
    }

    private static func produce(as producer: Int64, isTransactional: Bool = false, at timestamp: Int64 = firstTimestamp) throws
        -> ProduceRequest
    {
        var options = RecordBatchBuilder.Options()
        if producer >= 0 { (options.producerID, options.producerEpoch, options.baseSequence) = (producer, 0, 0) }
        options.isTransactional = isTransactional
        var builder = RecordBatchBuilder(options)
        try builder.append(key: nil, value: ByteBuffer(string: "v"), timestamp: timestamp)
        return NodeFixture.produce(try builder.finish())
    }

    private func send<Request: RequestMessage>(_ requests: [Request], version: Int16, code: (Request.Response) -> ErrorCode) throws {
        let client = fixture.connect()
        for start in stride(from: 0, to: requests.count, by: 50) {
            let some = requests[start...].prefix(50)
            for request in some { try fixture.push(request, version: version, on: client) }
            var responses: [Request.Response] = []
            for _ in 0..<1000 where responses.count < some.count {
                pass(.milliseconds(1))
                responses += try fixture.answers(client, version: version)
            }
            try #require(responses.count == some.count && Set(responses.map(code)) == [.none])
        }
    }

    var partition: Partition? { fixture.cores.flatMap(\.engine.all).first { $0.position == (NodeFixture.topic, 0) } }
    var groups: GroupsImage? { fixture.cores.flatMap(\.gateway.coordinators.all).first?.image }
    var transactions: TransactionsImage? { fixture.cores.flatMap(\.gateway.transactions.all).first?.image }
    var producers: ProducerTable? { partition?.state.committedProducers }
    var shares: DeliveryTable? {
        fixture.cores.lazy.compactMap { core in self.partition.flatMap { core.engine.shares(of: $0.group) } }.first?.table
    }

    /// The leftovers that ``expireAll()`` would change.
    var remaining: Int? {
        switch kind {
        case .groups, .exportedGroups, .offsets: groups?.groups.count
        case .transactionalIDs: transactions?.transactions.count
        case .producers: producers?.count
        case .segments: partition?.state.log.segmentCount
        case .shareGroups: shares?.states.count { $0.value.startOffset == 0 }
        }
    }

    /// Share groups do not expire, but all of them lose their records at once.
    func expireAll() throws {
        if kind == .shareGroups {
            let topic = DeleteRecordsRequest.DeleteRecordsTopic.with {
                ($0.name, $0.partitions) = (NodeFixture.topic, [.with { $0.offset = 1 }])
            }
            try send([DeleteRecordsRequest.with { $0.topics = [topic] }], version: 2) { $0.topics[0].partitions[0].errorCode }
        } else {
            pass(.seconds(8 * 86400))
        }
        for _ in 0..<3 { wait(.seconds(kind == .shareGroups ? 10 : 3600)) }
    }

    // MARK: - Events

    /// Every replica loses its leadership, and gets it again.
    func failOver() {
        let replicas = fixture.cores.flatMap { core in
            core.replication.groups.filter { $0 != .metadata }.compactMap(core.replication.replica)
        }
        for replica in replicas { measure { replica.machine.roleChanged(.follower(leader: nil), at: now) } }
        wait(.milliseconds(1))
        // One after the other. Otherwise their slices would share turns only in a large table, where they last longer.
        for replica in replicas {
            measure { replica.machine.roleChanged(.leader(term: replica.term), at: now) }
            wait(.milliseconds(1))
        }
    }

    /// - Returns: the bytes that the checkpoints write.
    @discardableResult
    func checkpoint() -> Int {
        let environment = fixture.environment
        environment.background.hold()
        for core in fixture.cores { core.replication.checkpoint(core.replication.groups.filter { $0 != .metadata }) }
        let before = environment.simulatedDisk.statistics.bytesWritten
        environment.background.release()
        let bytes = environment.simulatedDisk.statistics.bytesWritten - before
        pass(.zero)
        return Int(bytes)
    }

    // MARK: - Turns

    /// The steps of the longest turn; nil while turns are not measured.
    var longestTurn: UInt64?

    private var now: Instant { fixture.environment.clock.now }

    /// Lets the time pass at once, and then gives sliced work the time to end.
    func wait(_ duration: Duration) {
        pass(duration)
        for _ in 0..<150 { pass(.milliseconds(1)) }
    }

    /// Lets the time pass at once, and runs turns until no core asks for another.
    func pass(_ duration: Duration) {
        fixture.environment.advance(by: duration)
        var isBusy = true
        while isBusy {
            let wakes = fixture.environment.wakes
            var next = Instant.distantFuture
            for core in fixture.cores { measure { next = min(next, core.turn(at: now) ?? .distantFuture) } }
            isBusy = fixture.environment.wakes != wakes || next <= now
        }
    }

    /// The jobs of worker threads run afterwards, and are not counted.
    private func measure(_ turn: () -> Void) {
        guard let longest = longestTurn else { return turn() }
        let lanes = [fixture.environment.journal, fixture.environment.reads, fixture.environment.background]
        for lane in lanes { lane.hold() }
        let before = step_count()
        turn()
        longestTurn = max(longest, step_count() - before)
        for lane in lanes { lane.release() }
    }
}
