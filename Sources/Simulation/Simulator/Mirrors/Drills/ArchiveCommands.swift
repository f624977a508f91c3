import ArchiveFormat
import ArchiveRestore
import ArchiveService
import ClusterMetadata
import Environment
import Gateway
import KafkaMessages
import KafkaProtocol
import NIOCore
import Node
import Storage

/// Runs the procedures of `martlet archive flush`, `restore` and `reclaim` against a cluster of a ``Drill``.
struct ArchiveCommands {
    /// A request that the object store failed is retried within a minute.
    static let uploadTimeMax = Duration.seconds(120)

    private let admin: DrillAdmin
    private let pair: ClusterPair
    private let world: SimulatedWorld

    init(_ admin: DrillAdmin) {
        self.admin = admin
        pair = admin.pair
        world = admin.world
    }

    func restore(_ topics: [String]) throws(SimulationFailure) {
        var request = RestoreRequest()
        request.topics = topics
        request.takesOver = true
        try drive("restore") { ClusterRestore(request, $0, using: &pair.random) }
    }

    /// Uploads everything. If a recovery has lost archived data, the cluster must first reclaim the archive.
    func catchUp() throws(SimulationFailure) {
        try flush(unless: { isBehindArchive })
        guard isBehindArchive else { return }
        try drive("reclaim") { ArchiveReclaim(takesOver: true, acceptsLoss: false, $0) }
        pair.saw(.drill(.archiveReclaimed))
    }

    /// The size of a partition in the archive.
    func uploadedBytes(of partition: PairedPartition) -> Int64 {
        let replicas = (admin.image.topics[partition.topic]?.partitions ?? []).flatMap { world.replicas(of: $0.group) }
        return replicas.compactMap { $0.archiveReport?.bytes }.max() ?? 0
    }

    private var nodes: [Node] { world.nodes.compactMap { $0.alive?.node } }
    private var problems: [NodeProblem] { nodes.flatMap(\.problems.all) }
    private var isBehindArchive: Bool { problems.contains { $0.kind == .archiveAhead } }
    private var clusterSettings: [String: String] { admin.image.brokerConfigs[MetadataImage.clusterDefaults] ?? [:] }

    private func flush(unless isPointless: () -> Bool) throws(SimulationFailure) {
        let id = pair.now.nanoseconds
        var missing = Set(admin.partitionGroups)
        try pair.wait(atMost: Self.uploadTimeMax, every: .milliseconds(100)) {
            let reports = nodes.map { $0.gateway.archive.flushes.request(id) }
            missing.subtract(reports.flatMap(\.flushed))
            let isDone = missing.isEmpty && reports.allSatisfy { $0.waiting + $0.failing == 0 }
            return isDone || isPointless() ? nil : "the archive cannot be flushed: \(reports)"
        }
    }

    private func drive(_ name: String, _ make: (RestoreContext) -> any ArchiveProcedure) throws(SimulationFailure) {
        guard let store = world.archive?.bucket else { violated("the source of a drill has an archive") }
        do {
            let context = try RestoreContext(store: store, address: "store", cluster: self, clock: world.nodes[0].clock) { [pair] in
                pair.note("\(name): \($0)")
            }
            var procedure = make(context)
            while true {
                switch try procedure.step() {
                case .proceed: try pair.run(for: .milliseconds(20))
                case .wait(let pause): try pair.run(for: pause)
                case .finished(let failures):
                    guard failures.isEmpty else { throw SimulationFailure(.safety, "the \(name) is incomplete: \(failures)") }
                    return
                }
            }
        } catch {
            throw error as? SimulationFailure ?? SimulationFailure(.safety, "the \(name) fails: \(error)")
        }
    }
}

extension ArchiveCommands: RestoreCluster {
    func describe() -> RestoreTarget {
        let image = admin.image
        return RestoreTarget(
            clusterID: "\(image.clusterID)", nodes: world.nodes.map(\.configuration.id.rawValue),
            settings: clusterSettings,
            topics: image.topicNamesInOrder.reduce(into: [:]) { $0[$1] = image.topics[$1].map { "\($0.id)" } },
            isOutdated: isBehindArchive)
    }

    /// The commands always use the bucket of their cluster.
    func requireSameArchive(on nodes: [Int32]) {}

    func configure(_ updates: [ConfigUpdate]) throws { try admin.configure(updates) }

    func awaitReadiness(of nodes: [Int32]) throws {
        try pair.wait(for: "the nodes to hold the consumers back") {
            self.nodes.allSatisfy { $0.problems.all.contains { $0.kind == .restoreIncomplete } }
        }
    }

    /// The only such state of a drill is the settings of its groups.
    func restoreState(of manifest: ClusterManifest, hasOwnTopics: Bool, isDryRun: Bool) throws -> RestoredState {
        for settings in manifest.groups where !isDryRun {
            let updates = settings.configs.sorted { $0.key < $1.key }.map { ConfigUpdate(name: $0.key, value: $0.value) }
            try admin.configure(updates, ofGroup: settings.group)
        }
        return RestoredState()
    }

    func flush(within limit: Duration) throws -> [String] {
        try flush(unless: { false })
        return problems.filter { $0.kind == .archiveIncomplete }.map(\.text)
    }

    // MARK: - Topics

    func origin(ofTopic name: String) -> ArchiveOrigin? { ArchiveOrigin(admin.image.topics[name]?.configs["archive.origin"] ?? "") }

    func topics(heldBy restore: PendingRestore) -> [String] {
        let image = admin.image
        return image.topicNamesInOrder.filter { restore.holds(image.topics[$0]) }
    }

    func topicDefaults(probing name: String, replicationFactor: Int16?) throws -> (configs: [String: String], replicationFactor: Int16) {
        let result = try admin.createTopic(name, replicas: replicationFactor ?? -1, validateOnly: true).topics[0]
        return ((result.configs ?? []).reduce(into: [:]) { $0[$1.name] = $1.value }, result.replicationFactor)
    }

    func createTopic(_ name: String, partitions: Int32, replicationFactor: Int16, configs: [String: String], validateOnly: Bool) throws {
        try admin.createTopic(name, partitions: partitions, replicas: replicationFactor, configs: configs, validateOnly: validateOnly)
    }

    func awaitExtents(ofTopic name: String) throws -> [Int32: Range<Int64>] {
        var extents: [Int32: Range<Int64>] = [:]
        try pair.wait(for: "the restored records of \(name)") {
            guard let partitions = admin.image.topics[name]?.partitions else { return false }
            for (index, partition) in partitions.enumerated() {
                let leader = world.replicas(of: partition.group).first { $0.isLeading && !$0.inspector.isToBeRestored }
                extents[Int32(index)] = leader.map { $0.logStart..<$0.highWatermark }
            }
            return extents.count == partitions.count
        }
        return extents
    }

    // MARK: - Offsets

    func committedOffsets(of group: String) throws -> [String: [Int32: Int64]] { try admin.committedOffsets(of: group) }

    func commit(_ offsets: [String: [RecoveryPoint.Offset]], of group: String, as restore: PendingRestore?) throws {
        try admin.commit(offsets, of: group, memberID: restore?.memberID ?? "")
    }

    func startOffsets(ofShareGroup group: String) throws -> [String: [Int32: Int64]] {
        let request = DescribeShareGroupOffsetsRequest.with {
            $0.groups = [
                .with {
                    $0.groupId = group
                    $0.topics = nil
                }
            ]
        }
        let response = try admin.send(request, version: 1, toCoordinatorOf: group) { $0.groups.allSatisfy(\.errorCode.isNone) }
        var offsets: [String: [Int32: Int64]] = [:]
        for topic in response.groups.flatMap(\.topics) {
            for partition in topic.partitions where partition.startOffset >= 0 {
                offsets[topic.topic, default: [:]][partition.partitionIndex] = partition.startOffset
            }
        }
        return offsets
    }

    func setStartOffsets(_ offsets: [String: [RecoveryPoint.Offset]], ofShareGroup group: String) throws {
        var request = AlterShareGroupOffsetsRequest.with { $0.groupId = group }
        for (name, entries) in offsets.sorted(by: { $0.key < $1.key }) {
            var topic = AlterShareGroupOffsetsRequest.Topic()
            topic.topic = name
            topic.partitions = entries.map { entry in
                .with {
                    $0.partitionIndex = entry.partition
                    $0.startOffset = entry.offset
                    $0.deliveryState = entry.deliveryState
                }
            }
            if entries.contains(where: { $0.deliveryState.readableBytes > 0 }) { pair.saw(.drill(.deliveryStateRestored)) }
            request.topics.append(topic)
        }
        try admin.send(request, version: 0, toCoordinatorOf: group) {
            $0.errorCode.isNone && $0.topics.flatMap(\.partitions).allSatisfy(\.errorCode.isNone)
        }
    }
}
