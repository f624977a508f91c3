import ArchiveFormat
import ArchiveRestore
import ClusterMetadata
import Environment
import KafkaMessages
import KafkaProtocol
import Testing
import TieredStorage

@testable import Simulator

/// One process of `martlet archive restore` or `reclaim`, connected to a simulated cluster of one node.
final class SimulatedCommand: RestoreCluster {
    private static let killed = ObjectStoreError.unavailable("the command was killed")

    /// The changes that it has made to the store and the cluster.
    let writes = Recorded<String>()
    private let writesMax: Int
    private let cluster: ScriptedCluster
    private let link: ClientLink

    /// - Parameter writesMax: the process is killed after this many writes: no further one reaches the store or the cluster.
    init(on cluster: ScriptedCluster, killedAfter writesMax: Int = .max) throws {
        (self.cluster, self.writesMax, link) = (cluster, writesMax, try cluster.connect(to: 1))
    }

    // MARK: - Driving

    /// - Returns: the failures; nil if the process was killed.
    func restore(_ request: RestoreRequest = RestoreRequest()) throws -> [String]? {
        var random = SeededRandom(seed: UInt64(cluster.world.queue.now))
        return try drive { ClusterRestore(request, $0, using: &random) }
    }

    func reclaim() throws -> [String]? { try drive { ArchiveReclaim(takesOver: false, acceptsLoss: false, $0) } }

    private var isKilled: Bool { writes.all.count >= writesMax }

    private func drive(_ make: (RestoreContext) -> any ArchiveProcedure) throws -> [String]? {
        let store = SimulatedStore(queue: cluster.world.queue, random: SeededRandom(seed: 1))
        store.share(cluster.bucket)
        store.intercept { [writes, writesMax] request in
            guard writes.all.count < writesMax else { return Self.killed }
            switch request {
            case .write(let name), .remove(let name): writes.add(name)
            case .read, .list: break
            }
            return nil
        }
        var procedure = make(
            try RestoreContext(store: store, address: "store", cluster: self, clock: cluster.world.nodes[0].clock) { _ in })
        while true {
            let progress = Result { try procedure.step() }
            if isKilled { return nil }
            switch try progress.get() {
            case .proceed: try cluster.run(for: .milliseconds(20))
            case .wait(let pause): try cluster.run(for: pause)
            case .finished(let failures): return failures
            }
        }
    }

    private func write(_ what: String) throws {
        if isKilled { throw Self.killed }
        writes.add(what)
    }

    private func send<Message: RequestMessage>(_ request: Message, version: Int16) throws -> Message.Response {
        let pending = ScriptedCluster.Pending<Message.Response>()
        link.ask(request, version...version, cluster.world) { response, _ in pending.result = response }
        link.flush(cluster.world)
        try cluster.run(until: "the node responds") { pending.result != nil }
        return try #require(pending.result)
    }

    // MARK: - The cluster

    func describe() throws -> RestoreTarget {
        let image = try #require(cluster.metadata(on: 1))
        return RestoreTarget(
            clusterID: "\(image.clusterID)", nodes: [1], settings: cluster.clusterSettings,
            topics: cluster.topicsByName.mapValues { "\($0.id)" },
            isOutdated: cluster.problems(on: 1).contains(.archiveAhead))
    }

    /// The command always uses the bucket of its cluster.
    func requireSameArchive(on nodes: [Int32]) {}

    func configure(_ updates: [ConfigUpdate]) throws {
        try write(updates.map { "\($0.value == nil ? "delete" : "set") \($0.name)" }.joined(separator: ", "))
        try cluster.commit(.setBrokerConfigs(node: MetadataImage.clusterDefaults, updates))
    }

    func awaitReadiness(of nodes: [Int32]) throws {
        try cluster.run(until: "the node holds the consumers back") { cluster.problems(on: 1).contains(.restoreIncomplete) }
        try #require(!cluster.problems(on: 1).contains(.archiveMisplaced))
    }

    /// The simulated clusters have settings, but no users, quotas or ACLs.
    func restoreState(of manifest: ClusterManifest, hasOwnTopics: Bool, isDryRun: Bool) throws -> RestoredState {
        for (name, value) in manifest.settings.sorted(by: { $0.key < $1.key }) where !isDryRun && cluster.clusterSettings[name] == nil {
            try configure([ConfigUpdate(name: name, value: value)])
        }
        return RestoredState()
    }

    func flush(within limit: Duration) throws -> [String] {
        try write("flush")
        try #require(try cluster.flush(id: cluster.world.queue.now).waiting == 0)
        return cluster.node(1)?.problems.all.filter { $0.kind == .archiveIncomplete }.map(\.text) ?? []
    }

    // MARK: - Topics

    func origin(ofTopic name: String) -> ArchiveOrigin? { ArchiveOrigin(cluster.topicsByName[name]?.configs["archive.origin"] ?? "") }

    func topics(heldBy restore: PendingRestore) -> [String] { cluster.topicsByName.filter { restore.holds($0.value) }.keys.sorted() }

    func topicDefaults(probing name: String, replicationFactor: Int16?) throws -> (configs: [String: String], replicationFactor: Int16) {
        var request = CreateTopicsRequest()
        request.validateOnly = true
        request.topics = [.with { ($0.name, $0.numPartitions, $0.replicationFactor) = (name, 1, replicationFactor ?? -1) }]
        let result = try send(request, version: 7).topics[0]
        try #require(result.errorCode == .none)
        return ((result.configs ?? []).reduce(into: [:]) { $0[$1.name] = $1.value }, result.replicationFactor)
    }

    func createTopic(_ name: String, partitions: Int32, replicationFactor: Int16, configs: [String: String], validateOnly: Bool) throws {
        if !validateOnly { try write("create \(name)") }
        var request = CreateTopicsRequest()
        request.validateOnly = validateOnly
        request.topics = [.with { ($0.name, $0.numPartitions, $0.replicationFactor) = (name, partitions, replicationFactor) }]
        request.topics[0].configs = configs.sorted { $0.key < $1.key }.map { name, value in .with { ($0.name, $0.value) = (name, value) } }
        let result = try send(request, version: 7).topics[0]
        try #require(result.errorCode == .none, "\(result.errorMessage ?? "")")
    }

    func awaitExtents(ofTopic name: String) throws -> [Int32: Range<Int64>] {
        if isKilled { throw Self.killed }
        var extents: [Int32: Range<Int64>] = [:]
        for (index, record) in try #require(cluster.topicsByName[name]).partitions.enumerated() {
            try cluster.run(until: "the partition can be read") {
                cluster.core(1)?.engine.partition(record.group).map { $0.isLeading && !$0.inspector.isToBeRestored } ?? false
            }
            extents[Int32(index)] = cluster.core(1)?.engine.partition(record.group).map { $0.logStart..<$0.highWatermark }
        }
        return extents
    }

    // MARK: - Offsets

    /// - Parameter partitions: by topic; nil for all that have an offset.
    func fetchOffsets(of group: String, in partitions: [String: [Int32]]? = nil) throws -> OffsetFetchResponse {
        var request = OffsetFetchRequest()
        request.groupId = group
        request.topics = partitions?.sorted { $0.key < $1.key }.map { name, all in .with { ($0.name, $0.partitionIndexes) = (name, all) } }
        return try send(request, version: 7)
    }

    func committedOffsets(of group: String) throws -> [String: [Int32: Int64]] {
        let response = try fetchOffsets(of: group)
        try #require(response.errorCode == .none)
        var offsets: [String: [Int32: Int64]] = [:]
        for topic in response.topics {
            for partition in topic.partitions { offsets[topic.name, default: [:]][partition.partitionIndex] = partition.committedOffset }
        }
        return offsets
    }

    func startOffsets(ofShareGroup group: String) throws -> [String: [Int32: Int64]] {
        let request = DescribeShareGroupOffsetsRequest.with { $0.groups = [.with { ($0.groupId, $0.topics) = (group, nil) }] }
        let topics = try send(request, version: 1).groups.flatMap(\.topics)
        var offsets: [String: [Int32: Int64]] = [:]
        for topic in topics {
            for partition in topic.partitions where partition.startOffset >= 0 {
                offsets[topic.topic, default: [:]][partition.partitionIndex] = partition.startOffset
            }
        }
        return offsets
    }

    func setStartOffsets(_ offsets: [String: [RecoveryPoint.Offset]], ofShareGroup group: String) throws {
        var request = AlterShareGroupOffsetsRequest()
        request.groupId = group
        for (name, entries) in offsets.sorted(by: { $0.key < $1.key }) {
            var topic = AlterShareGroupOffsetsRequest.Topic()
            topic.topic = name
            topic.partitions = entries.map { entry in
                .with { ($0.partitionIndex, $0.startOffset, $0.deliveryState) = (entry.partition, entry.offset, entry.deliveryState) }
            }
            request.topics.append(topic)
        }
        try write("set the start offsets of \(group)")
        let response = try send(request, version: 0)
        try #require(response.errorCode == .none)
        for partition in response.topics.flatMap(\.partitions) { try #require(partition.errorCode == .none) }
    }

    func commit(_ offsets: [String: [RecoveryPoint.Offset]], of group: String, as restore: PendingRestore?) throws {
        try write("commit \(group)")
        var request = OffsetCommitRequest()
        (request.groupId, request.memberId) = (group, restore?.memberID ?? "")
        for (name, entries) in offsets.sorted(by: { $0.key < $1.key }) {
            var topic = OffsetCommitRequest.OffsetCommitRequestTopic()
            topic.name = name
            topic.partitions = entries.map { entry in
                .with { ($0.partitionIndex, $0.committedOffset, $0.committedMetadata) = (entry.partition, entry.offset, entry.metadata) }
            }
            request.topics.append(topic)
        }
        for partition in try send(request, version: 9).topics.flatMap(\.partitions) { try #require(partition.errorCode == .none) }
    }
}

extension ScriptedCluster {
    var clusterSettings: [String: String] { metadata(on: 1)?.brokerConfigs[MetadataImage.clusterDefaults] ?? [:] }

    var topicsByName: [String: TopicRecord] {
        guard let image = metadata(on: 1) else { return [:] }
        return image.topicNamesInOrder.reduce(into: [:]) { $0[$1] = image.topics[$1] }
    }
}
