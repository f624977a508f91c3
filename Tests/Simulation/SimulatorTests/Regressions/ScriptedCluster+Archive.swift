import ArchiveFormat
import ArchiveService
import ClusterMetadata
import Environment
import Gateway
import KafkaProtocol
import Node
import Storage
import Synchronization
import Testing
import TieredStorage

@testable import Simulator

/// Collects values from a store's interceptor.
final class Recorded<Value: Sendable>: Sendable {
    private let values = Mutex<[Value]>([])

    var all: [Value] { values.withLock { $0 } }

    func add(_ value: Value) { values.withLock { $0.append(value) } }
}

extension SimulatedBucket {
    func handOver(to cluster: String) throws {
        let now = WallTime(milliseconds: 0)
        try ArchiveOwner.take(from: ArchiveOwner.read(in: self), for: cluster, newArchiveID: "new", at: now, in: self)
    }

    /// What a restore would read.
    func manifest(of place: ArchivePlace) throws -> PartitionManifest? {
        try PartitionManifest.read(place, ownerEpoch: ArchiveOwner.read(in: self)?.epoch ?? 0, in: self)
    }
}

extension ScriptedCluster {
    /// A cluster whose store does not fail, and whose every record becomes an object of its own within a second. It keeps no unused
    /// objects, and no heartbeats unless it gets an interval for them.
    static func archiving(
        nodes: Int = 1, seed: UInt64 = 1, entriesKept: Int = 0,
        adjust: (inout ArchiveLimits) -> Void = { _ in }
    ) throws -> ScriptedCluster {
        var limits = ArchiveLimits()
        (limits.objectBytesMax, limits.manifestPageObjects, limits.secondSweepDelay) = (1, 2, .seconds(3))
        (limits.keepInherited, limits.keepReplaced) = (.zero, .zero)
        let never = Duration.seconds(86_400)
        limits.heartbeatInterval = never
        adjust(&limits)
        let cluster = try ScriptedCluster(nodes: nodes, seed: seed) { profile in
            (profile.traffic.isArchived, profile.traffic.shrinksArchiveLimits, profile.limits.archive) = (true, false, limits)
            (profile.limits.raft.appliedEntriesKept, profile.limits.recordLog.retentionInterval) = (entriesKept, .seconds(1))
            profile.limits.recordLog.checkpointPageEntries = 4
        }
        cluster.world.queue.isCalm = true
        if limits.heartbeatInterval == never { cluster.store.dropHeartbeats() }
        let level = FeatureLevel.known.upperBound
        try cluster.run(until: "the nodes are ready at their newest feature level") {
            cluster.nodeIDs.allSatisfy { cluster.node($0)?.isReady == true && cluster.metadata(on: $0)?.featureLevel == level }
        }
        return cluster
    }

    /// A cluster of one node with five archived records.
    static func withArchivedRecords() throws -> ScriptedCluster {
        let cluster = try archiving()
        try cluster.createPartition(on: [1])
        try cluster.appendRecords(5)
        try cluster.awaitManifest(end: 5)
        return cluster
    }

    /// A second cluster on the same prefix, which has restored this one's topic.
    func restored(
        seed: UInt64 = 3, takesOver: Bool = true, limits: (inout ArchiveLimits) -> Void = { _ in },
        origin adjust: (inout ArchiveOrigin) -> Void = { _ in }
    ) throws -> ScriptedCluster {
        let new = try ScriptedCluster.archiving(seed: seed, adjust: limits)
        new.store.share(bucket)
        if takesOver { try bucket.handOver(to: "\(try #require(new.metadata(on: 1)).clusterID)") }
        var origin = ArchiveOrigin(topicID: place.topicID, epoch: 1000)
        adjust(&origin)
        try new.createPartition(on: [1], configs: ["archive.origin": "\(origin)"])
        return new
    }

    /// Restarts the only node.
    func restart() throws {
        kill(1)
        start(1)
        try run(until: "the node serves again") { leader(among: [1]) == 1 && node(1)?.isReady == true }
    }

    /// Restarts the only node with the metadata and the archive that Martlet 0.2.0 would have left, which know no owner.
    func restartWithoutOwner() throws {
        store.intercept { _ in .unavailable("it is away") }
        try configure(BrokerConfigs.archiveID.name, nil)
        let mark = ArchiveMark(archiveID: "", ownerEpoch: 0, sequence: 0, nonce: 0).command
        guard case .setBrokerConfigs(let holder, let fields) = mark else { return }
        try commit(.setBrokerConfigs(node: holder, fields.map { ConfigUpdate(name: $0.name, value: nil) }))
        kill(1)
        loseManifest()
        store.intercept(nil)
        start(1)
        try run(until: "the node serves again") { leader(among: [1]) == 1 && node(1)?.isReady == true }
    }

    func configure(_ name: String, _ value: String?) throws {
        try commit(.setBrokerConfigs(node: MetadataImage.clusterDefaults, [ConfigUpdate(name: name, value: value)]))
    }

    func dropLocalCopies() throws {
        try commit(.setTopicConfigs(topic: world.topics[0].id, [ConfigUpdate(name: "local.retention.bytes", value: "0")]))
        try run(until: "the local copies are gone") { replica(on: 1)?.inspector.localStart == replica(on: 1)?.highWatermark }
    }

    /// Uploads each record as an object of its own, however large an object may be.
    func archiveRecords(_ count: Int) throws {
        for _ in 0..<count {
            let end = try append(.record(), on: 1).get() + 1
            replica(on: 1)?.archiver?.flush(through: end)
            try run(until: "the record is archived") { replica(on: 1)?.archiver?.manifestEnd == end }
        }
    }

    /// The objects that the manifest of an owner names, and that do not exist.
    func absentObjects(ownerEpoch: UInt32) throws -> [String] {
        let manifest = try #require(try PartitionManifest.read(place, ownerEpoch: ownerEpoch, in: bucket))
        return manifest.segments.map { place.name(of: $0) }.filter { bucket.objects[$0] == nil }
    }

    var store: SimulatedStore { world.archive! }
    var bucket: SimulatedBucket { store.bucket }
    var recordObjects: [String] { bucket.list("topics/", after: nil) }

    var place: ArchivePlace {
        replica(on: 1)?.settings.place ?? ArchivePlace(topic: world.topics[0].name, topicID: "\(world.topics[0].id)", partition: 0)
    }

    func appendRecords(_ count: Int) throws {
        for _ in 0..<count { _ = try append(.record(), on: 1).get() }
    }

    func deleteRecords(before offset: Int64) throws {
        _ = try perform(on: 1) { $0.engine.deleteRecords(before: offset, in: partition, done: $1) }.get()
    }

    func awaitManifest(end: Int64) throws {
        try run(until: "the leader has written the manifest") { replica(on: 1)?.archiver?.manifestEnd == end }
        try #require(try bucket.manifest(of: place)?.endOffset == end)
    }

    /// Flushes node 1 until nothing is expected to succeed any more.
    func flush(id: Int64 = 1) throws -> ArchiveFlushes.Progress {
        let flushes = try #require(node(1)).gateway.archive.flushes
        var progress = flushes.request(id)
        for _ in 0..<100 where progress.waiting > 0 {
            try run(for: .milliseconds(100))
            progress = flushes.request(id)
        }
        return progress
    }

    /// Leaves the archive as Martlet 0.2.0 would have written it.
    func loseManifest() {
        for name in bucket.objects.keys where !name.hasPrefix("topics/") { bucket.lose(name) }
    }

    /// - Parameter decide: gets each request with its number, from 0, and may reject it.
    func recordRequests(
        _ decide: @escaping @Sendable (Int, SimulatedStore.Request) -> ObjectStoreError?
    ) -> Recorded<SimulatedStore.Request> {
        let requests = Recorded<SimulatedStore.Request>()
        store.intercept { request in
            requests.add(request)
            return decide(requests.all.count - 1, request)
        }
        return requests
    }
}
