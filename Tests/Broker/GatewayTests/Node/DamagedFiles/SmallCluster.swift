import ClusterMetadata
import Environment
import Gateway
import KafkaMessages
import KafkaProtocol
import KafkaRecords
import NIOCore
import Node
import NodeFixtures
import Raft
import Replication
import SimulatedDisk
import Testing

@testable import Storage

/// A cluster with one partition and one consumer group, whose nodes start as the server starts them, and may refuse to or stop.
final class SmallCluster {
    /// The disks of a cluster whose nodes were killed, with every kind of file.
    struct Disks {
        /// From the last checkpoint.
        let backup: [Int32: SimulatedDisk]
        let latest: [Int32: SimulatedDisk]
        let now: Instant
        let isAged: Bool
    }

    /// A checkpoint covers these records.
    static let early = ["first", "second", "third"]
    /// Only the journal has made these durable, each in a block of its own. The large one has bypassed it.
    static let late = ["in the journal", "also in the journal", String(repeating: "large ", count: 400), "the latest"]
    /// The first records of an aged cluster, each from a producer of its own.
    static let aged = [String](repeating: "aged", count: LargeTables.rowsMin)
    static let committedOffset: Int64 = 2
    static let partition = RaftGroupID.firstPartition
    static let directory = "partitions/\(partition)"
    static let groupShard = RaftGroupID(1)

    let fixture: ClusterFixture
    let ids: [Int32]
    /// Why nodes did not start.
    private(set) var refusals: [Int32: String] = [:]

    private static func configure(_ configuration: inout NodeConfiguration) {
        configuration.limits.recordLog.tailBytesMax = 0
        configuration.limits.recordLog.abortedPerSegment = 1
        configuration.limits.recordLog.checkpointPageEntries = 2
        configuration.limits.raft.appliedEntriesKept = 0
        configuration.limits.journal.bypassBytesMin = 2000
        configuration.limits.journal.growthBytes = 64 << 10
        configuration.limits.journal.freeBytesReserve = 1 << 20
        configuration.limits.scrub.interval = .seconds(2)
    }

    /// No node runs yet.
    init(_ disks: [Int32: SimulatedDisk], at now: Instant, configure: @escaping (inout NodeConfiguration) -> Void = { _ in }) {
        ids = disks.keys.sorted()
        fixture = ClusterFixture(disks: disks.mapValues { $0.clone() }, at: now) {
            Self.configure(&$0)
            configure(&$0)
        }
        fixture.allowsStops = true
        fixture.hasPeers = ids.count > 1
    }

    /// - Parameter isAged: whether the cluster has so much state that its checkpoints write only what has changed.
    static func prepare(nodes: Int32, isAged: Bool = false) throws -> Disks {
        let cluster = SmallCluster(Dictionary(uniqueKeysWithValues: (1...nodes).map { ($0, SimulatedDisk(seed: UInt64($0))) }), at: .origin)
        for id in cluster.ids {
            let disk = try cluster.disk(of: id)
            disk.inodes = InodeModel()
            _ = try DirectoryIdentity.establish(NodeID(id), disk: disk, newDirectoryID: UInt64(id))
            try cluster.identity.write(to: disk)
            try disk.replace("deleted-topics", with: Array("gone 5\n".utf8))
            try RestoreNotice.write(at: WallTime(milliseconds: 1_600_000_000_000), to: disk)
        }
        try cluster.startAll()
        try cluster.fixture.advance(by: .seconds(5))
        try cluster.createTopic("t", on: cluster.ids)
        if isAged { try cluster.age() }
        for (number, value) in early.enumerated() {
            try cluster.write(value)
            try cluster.writeAborted(by: Int64(number))
            cluster.leader?.partition(partition)?.state.proposeQuietly(RetentionCommand.rollSegment)
        }
        try cluster.commit(committedOffset)
        // These put the later records into other blocks of the journal.
        for _ in 0..<3 { try cluster.commit(0, group: String(repeating: "g", count: 4000)) }
        try cluster.fixture.advance(by: .seconds(3))
        for id in cluster.ids { try cluster.fixture.stop(id) }
        let backup = cluster.fixture.disks.mapValues { $0.clone() }
        try cluster.startAll()
        try cluster.awaitHealth()
        for value in late {
            try cluster.write(value)
            for _ in 0..<2 { try cluster.commit(0, group: String(repeating: "g", count: 4000)) }
        }
        try cluster.fixture.advance(by: .seconds(3))
        let latest = cluster.fixture.members.mapValues { $0.environment.simulatedDisk.clone() }
        for disk in latest.values {
            try disk.createDirectory("damaged")
            _ = try disk.open("damaged/\(partition)-0-1", .create)
            // What tiered storage and a mirror leave behind.
            let segment = try #require(try disk.contents(directory + "/00000000000000000000.log", max: .max))
            for (folder, name) in [("cold", "\(partition)-0-1"), ("diverged/t-0", "from-0-of-\(partition).log")] {
                try disk.createDirectory(folder)
                try disk.replace("\(folder)/\(name)", with: segment)
            }
        }
        return Disks(backup: backup, latest: latest, now: cluster.fixture.now, isAged: isAged)
    }

    private func age() throws {
        for (number, value) in Self.aged.enumerated() { try write(value, by: Int64(1000 + number), transaction: nil) }
        for number in 0..<10 { try commit(0, group: String(repeating: "\(number)", count: 4000)) }
        try fixture.advance(by: .seconds(1))
        checkpoint()
    }

    // MARK: - Nodes

    private var identity: ClusterIdentity {
        ClusterIdentity(number: 0xC1, founders: ids.map { VoterID(node: NodeID($0), directory: UInt64($0)) })
    }

    func disk(of id: Int32) throws -> SimulatedDisk { try #require(fixture.members[id]?.environment.simulatedDisk ?? fixture.disks[id]) }

    /// Starts the nodes that do not run.
    func startAll() throws {
        for id in ids where fixture.members[id] == nil {
            refusals[id] = nil
            do {
                let environment = NodeFixtureEnvironment(disk: try disk(of: id), now: fixture.now)
                try IdentityCopies(environment).reconcile()
                let found = try ClusterIdentity.read(environment.disk)
                try #require(found == identity)
                try fixture.start(id, directory: 0xBAD)
                try #require(fixture.members[id]?.node.identity.voter.directory == UInt64(id))
            } catch let error as StartError {
                refusals[id] = error.description
            }
        }
    }

    func restart(_ id: Int32, checkpoints: Bool = true) throws {
        if fixture.members[id] != nil { try fixture.stop(id, checkpoints: checkpoints) }
        try startAll()
    }

    /// What each node tells the operator: why it does not run, or its problems.
    var messages: [(node: Int32, text: String)] {
        ids.flatMap { id -> [(node: Int32, text: String)] in
            if let reason = refusals[id] ?? fixture.stopReasons[id] { return [(id, reason)] }
            return (fixture.members[id]?.node.problems.all ?? []).map { (id, "\($0.text): \($0.remedy)") }
        }
    }

    var isHealthy: Bool {
        guard messages.isEmpty, leader != nil, fixture.members.count == ids.count else { return false }
        let voters = fixture.members.values.map(\.node.identity.voter).sorted()
        return fixture.members.values.allSatisfy { $0.node.isReady && !$0.node.history.isRecovering }
            && ids.allSatisfy { replica(on: $0)?.configuration.voters == voters }
    }

    func awaitHealth() throws {
        for _ in 0..<60 where !isHealthy { try fixture.advance(by: .milliseconds(500)) }
        try #require(isHealthy, "\(messages)")
    }

    func engine(of group: RaftGroupID = SmallCluster.partition, on id: Int32) -> EmbeddedEngine? {
        fixture.members[id]?.cores.first { $0.engine.partition(group) != nil }?.engine
    }

    func replica(of group: RaftGroupID = SmallCluster.partition, on id: Int32) -> Replica? {
        fixture.members[id]?.cores.compactMap { $0.replication.replica(group) }.first
    }

    var leader: EmbeddedEngine? { leader(of: Self.partition) }

    func leader(of group: RaftGroupID) -> EmbeddedEngine? {
        ids.compactMap { engine(of: group, on: $0) }.first { $0.partition(group)?.isLeading == true }
    }

    func checkpoint() {
        for member in fixture.members.values {
            for core in member.cores { core.replication.checkpoint(core.replication.groups) }
        }
        fixture.settle()
    }

    // MARK: - Clients

    /// - Returns: the Raft group of its only partition.
    @discardableResult
    func createTopic(_ name: String, on replicas: [Int32], configs: KeyValuePairs<String, String> = [:]) throws -> RaftGroupID {
        var topic = CreateTopicsRequest.CreatableTopic.with { ($0.name, $0.numPartitions, $0.replicationFactor) = (name, -1, -1) }
        topic.assignments = [.with { $0.brokerIds = replicas }]
        topic.configs = configs.map { name, value in
            .with {
                $0.name = name
                $0.value = value
            }
        }
        let response: CreateTopicsResponse = try fixture.send(CreateTopicsRequest.with { $0.topics = [topic] }, version: 7)
        try #require(response.topics.map(\.errorCode) == [.none])
        try fixture.run(until: "the topic has a leader") { group(of: name).flatMap(leader(of:)) != nil }
        try awaitHealth()
        return try #require(group(of: name))
    }

    func group(of topic: String) -> RaftGroupID? { fixture.members[1]?.node.gateway.metadata.current.topics[topic]?.partitions[0].group }

    /// - Parameter transaction: the number of the producer's transaction, which has only this batch. Nil for an idempotent producer.
    /// - Returns: whether the record was acknowledged in time.
    func tryWrite(
        _ value: String, by producer: Int64? = nil, transaction: UInt64? = 1, to group: RaftGroupID = SmallCluster.partition,
        within time: Duration = .seconds(2)
    ) throws -> Bool {
        var options = RecordBatchBuilder.Options()
        if let producer {
            (options.producerID, options.producerEpoch, options.isTransactional) = (producer, 0, transaction != nil)
            options.baseSequence = Int32((transaction ?? 1) - 1)
        }
        var builder = RecordBatchBuilder(options)
        try builder.append(key: nil, value: ByteBuffer(string: value), timestamp: -1)
        var batch = AppendBatch(
            bytes: try builder.finish(), recordCount: 1, maxTimestamp: -1, producerID: options.producerID,
            producerEpoch: options.producerEpoch, baseSequence: options.baseSequence)
        if producer != nil, let transaction { (batch.isTransactional, batch.transaction) = (true, transaction) }
        var result: Result<AppendOutcome, StorageError>?
        leader(of: group)?.append(batch, to: group) { result = $0 }
        let deadline = fixture.now + time
        try fixture.run(until: "the append ends") { result != nil || fixture.now >= deadline }
        guard case .success = result else { return false }
        return true
    }

    func write(_ value: String, by producer: Int64? = nil, transaction: UInt64? = 1, to group: RaftGroupID = SmallCluster.partition) throws
    {
        try #require(try tryWrite(value, by: producer, transaction: transaction, to: group), "\(messages)")
    }

    private func writeAborted(by producer: Int64) throws {
        try write("aborted", by: producer)
        try endTransaction(1, of: producer, commits: false)
    }

    func endTransaction(_ number: UInt64, of producer: Int64, commits: Bool) throws {
        var result: Result<Void, StorageError>?
        let end = TransactionEnd(producerID: producer, producerEpoch: 0, commits: commits, serial: number, coordinatorEpoch: 0)
        leader?.endTransaction(end, in: Self.partition) { result = $0 }
        try fixture.run(until: "the marker is committed") { result != nil }
        try result?.get()
    }

    /// What a `read_committed` consumer gets from a replica.
    func consume(_ group: RaftGroupID = SmallCluster.partition, on id: Int32) throws -> [String] {
        let partition = try #require(engine(of: group, on: id)?.partition(group))
        var values: [String] = []
        var offset = partition.logStart
        while offset < partition.highWatermark {
            var request = ReadRequest(offset: offset, bytesMax: 1, atLeastOneBatch: true)
            (request.committedOnly, request.mayFollow) = (true, true)
            var result: Result<ReadOutcome, StorageError>?
            engine(of: group, on: id)?.read(request, from: group) { result = $0 }
            try fixture.run(until: "the read ends") { result != nil }
            let outcome = try #require(result).get()
            let batch = try RecordBatch(parsing: Self.bytes(of: outcome.records))
            offset = batch.header.nextOffset
            guard !batch.header.isControl, !outcome.aborted.contains(where: { $0.producerID == batch.header.producerID }) else { continue }
            for record in try batch.records(limit: 10_000) { values.append(String(buffer: record.value ?? ByteBuffer())) }
        }
        return values
    }

    private static func bytes(of records: RecordData) throws -> ByteBuffer {
        switch records {
        case .bytes(let bytes): return bytes
        case .pieces(let pieces):
            var buffer = ByteBuffer()
            for piece in pieces {
                switch piece {
                case .bytes(let bytes): buffer.writeImmutableBuffer(bytes)
                case .file(let region): buffer.writeImmutableBuffer(try #require(region as? DiskRegion).read())
                }
            }
            return buffer
        }
    }

    private func coordinator() throws -> Int32 {
        func find() -> Int32? { ids.first { id in fixture.members[id]?.cores.contains { $0.replication.isLed(Self.groupShard) } == true } }
        try fixture.run(until: "the group has a coordinator") { find() != nil }
        return try #require(find())
    }

    func commit(_ offset: Int64, group: String = "readers") throws {
        var request = OffsetCommitRequest.with { ($0.groupId, $0.generationIdOrMemberEpoch) = (group, -1) }
        request.topics = [.with { ($0.name, $0.partitions) = ("t", [.with { $0.committedOffset = offset }]) }]
        let response: OffsetCommitResponse = try fixture.send(request, version: 8, to: coordinator())
        try #require(response.topics.flatMap(\.partitions).map(\.errorCode) == [.none])
    }

    func fetchCommittedOffset() throws -> Int64? {
        var request = OffsetFetchRequest.with { $0.groupId = "readers" }
        request.topics = [.with { ($0.name, $0.partitionIndexes) = ("t", [0]) }]
        let response: OffsetFetchResponse = try fixture.send(request, version: 7, to: coordinator())
        try #require(response.errorCode == .none)
        return response.topics.first?.partitions.first?.committedOffset
    }

    /// The elections of `martlet cluster recover --execute`.
    func electUncleanly(topics: [String] = ["t"]) throws {
        for topic in ["__cluster_metadata", "__consumer_offsets", "__transaction_state"] + topics {
            var request = ElectLeadersRequest.with { ($0.electionType, $0.timeoutMs) = (1, 10_000) }
            request.topicPartitions = [.with { ($0.topic, $0.partitions) = (topic, topics.contains(topic) ? [0] : []) }]
            let _: ElectLeadersResponse = try fixture.send(request, version: 2)
            try fixture.advance(by: .seconds(2))
        }
    }
}
