import ArchiveFormat
import ClusterMetadata
import Environment
import KafkaProtocol
import KafkaRecords
import NIOCore
import Storage

/// Disaster recovery: all machines are lost, and a new cluster restores the topics from the archive while it suffers faults of its own.
///
/// It checks two kinds of disaster. One after everything is archived must lose nothing. One in the middle of the run must leave a
/// consistent prefix of what was acknowledged: see ``ConsistentPrefix``.
final class RestoreCheck {
    /// The archive from which the next new cluster restores.
    private(set) var source: SimulatedStore?
    private var plan: [TopicRestore] = []
    /// The archive right before and right after the recovery point changed. The first has the most records past its point, and the second
    /// the fewest.
    private var disasters: [SimulatedStore] = []
    private var latest: (point: ByteBuffer?, archive: SimulatedStore?)

    /// Keeps the archive as a disaster at this moment would leave it.
    func observe(_ world: SimulatedWorld) {
        let wanted = world.transactional?.configs[TopicConfigs.remoteStorageEnable.name] == nil ? 2 : 12
        guard let archive = world.archive, !world.clients.isEmpty, disasters.count < wanted else { return }
        let point = archive.objects[ManifestCopies.names(of: RecoveryPoint.file(ownerEpoch: 1).name)[0]]
        let copy = SimulatedStore(queue: world.queue, random: SeededRandom(seed: world.seed), copying: archive)
        if point != latest.point, latest.point != nil, let before = latest.archive { disasters += [before, copy] }
        latest = (point, copy)
    }

    func run(in world: SimulatedWorld) throws(SimulationFailure) {
        guard let archive = world.archive else { return }
        let archived = world.groups + world.compacted.partitions.map(\.group)
        try world.awaitReplicas(of: archived, "is not archived to its end") { $0.archiveReport?.waitingBytes == 0 }
        for case let producer as KeyedProducer in world.clients { try producer.verify(world) }
        if world.replicas(of: world.compacted.partitions[0].group).contains(where: { $0.state.archive.cleanedUpTo > 0 }) {
            world.saw(.archiveCompacted)
        }
        try verifyDisasters(of: world)
        try restore(archive, isLatest: true, after: world) { next throws(SimulationFailure) in
            try Self.verifyNothingIsLost(of: world, in: next)
        }
    }

    private func verifyDisasters(of world: SimulatedWorld) throws(SimulationFailure) {
        var withCut: SimulatedStore?
        for disaster in disasters {
            let store = disaster.bucket
            let prefix = ConsistentPrefix(world, plan: try Self.plan(store, isLatest: false, of: world))
            try prefix.verify(in: store)
            if prefix.plan.contains(where: { $0.parts.contains { $0.cut != nil } }) { withCut = disaster }
        }
        guard let withCut else { return }
        try restore(withCut, isLatest: false, after: world) { next throws(SimulationFailure) in
            try ConsistentPrefix(world, plan: plan).verify(in: next)
            world.saw(.restoreCut)
        }
    }

    private static func verifyNothingIsLost(of world: SimulatedWorld, in next: SimulatedWorld) throws(SimulationFailure) {
        for group in world.groups {
            // Without a manifest, the archive has nothing for a partition whose records were all deleted, not even its end offset.
            guard let former = world.replicas(of: group).max(by: { $0.logStart < $1.logStart }), former.logStart < former.highWatermark
            else { continue }
            for (node, partition) in next.replicas(of: group).enumerated() {
                guard partition.logStart <= former.logStart else {
                    throw SimulationFailure(
                        .safety, "group \(group) began at \(former.logStart), and is restored from \(partition.logStart)")
                }
                try world.verify(partition, from: former.logStart, on: node)
            }
            world.saw(.recordsRestored)
        }
        for case let producer as KeyedProducer in world.clients { try producer.verify(next) }
    }

    // MARK: - The new cluster

    private func restore(
        _ archive: SimulatedStore, isLatest: Bool, after world: SimulatedWorld, verify: (SimulatedWorld) throws(SimulationFailure) -> Void
    ) throws(SimulationFailure) {
        source = archive
        plan = try Self.plan(archive.bucket, isLatest: isLatest, of: world)
        world.trace.note("\(world.queue.now) a new cluster begins with the archive")
        // Another seed gives the cluster another id.
        let next = SimulatedWorld(seed: ~world.seed, mutant: world.mutant, trace: world.trace, after: world) {
            $0 = world.profile
            $0.duration = .seconds(4)
        }
        defer { next.end() }
        try next.endureFaults()
        let groups = next.archivedTopics.flatMap(\.partitions).map(\.group)
        try next.awaitReplicas(of: groups, "is not restored") { !$0.inspector.isToBeRestored }
        try verify(next)
    }

    private static func plan(_ store: SimulatedBucket, isLatest: Bool, of world: SimulatedWorld) throws(SimulationFailure) -> [TopicRestore]
    {
        var options = TopicRestore.Options(target: "new")
        options.isLatest = isLatest
        do {
            let inventory = try ArchiveInventory(reading: store)
            return try TopicRestore.plan(world.archivedTopics.compactMap { inventory.entry("\($0.id)") }, of: inventory, options, in: store)
        } catch {
            throw SimulationFailure(.safety, "a restore cannot read the archive: \(error)")
        }
    }

    /// The topic as `martlet archive restore` creates it, but without retention, which would delete the records to compare.
    /// - Returns: nil if the topic does not use tiered storage.
    func restored(_ topic: TopicRecord?, using identity: inout SeededRandom) -> TopicRecord? {
        guard let topic, TopicConfigs.remoteStorageEnable.value(in: topic.configs) else { return nil }
        let planned = plan.first { $0.entry.topic.id == "\(topic.id)" }?.configs(asTopic: topic.name)[TopicConfigs.archiveOrigin.name]
        var configs = ["remote.storage.enable": "true", "archive.origin": planned ?? "\(topic.id):0", "retention.ms": "-1"]
        for name in ["cleanup.policy", "delete.retention.ms"] { configs[name] = topic.configs[name] }
        return TopicRecord(name: topic.name, id: KafkaUUID.random(using: &identity), partitions: topic.partitions, configs: configs)
    }
}

/// Checks that a restore to a recovery point is a state that the lost cluster could have been in.
///
/// Each partition is a prefix of the cluster's log. A transaction is there with all its records or with none. A consume-transform-produce
/// loop has written exactly the numbers below its group's offset.
private struct ConsistentPrefix {
    let world: SimulatedWorld
    let plan: [TopicRestore]

    init(_ world: SimulatedWorld, plan: [TopicRestore]) {
        self.world = world
        self.plan = plan
    }

    /// Checks what the plan says that a restore would give.
    func verify(in store: SimulatedBucket) throws(SimulationFailure) {
        var logs: [RaftGroupID: [RecordBatch]] = [:]
        for topic in world.archivedTopics {
            for (partition, part) in zip(topic.partitions, restore(of: topic)?.parts ?? []) {
                if let gap = part.missing.first { throw failure("lacks the offsets \(gap) of group \(partition.group)") }
                guard topic.id != world.compacted.id else { continue }
                do {
                    let objects = try part.history.objects.map { try ArchiveObject(store.read(part.history.place.name(of: $0.name))) }
                    logs[partition.group] = try objects.flatMap { try RecordBatch.all(in: $0.batches) }
                        .filter { $0.header.baseOffset < part.endOffset }
                } catch {
                    throw failure("cannot read group \(partition.group): \(error)")
                }
            }
        }
        for group in world.groups {
            guard let batches = logs[group], let first = batches.first, let last = batches.last else { continue }
            var bytes = ByteBuffer()
            for batch in batches { bytes.writeImmutableBuffer(batch.bytes) }
            _ = try world.model(group).read(bytes, from: first.header.baseOffset, below: last.header.nextOffset)
        }
        try verifyTransactions(logs)
    }

    /// Checks what each node of the new cluster has.
    func verify(in next: SimulatedWorld) throws(SimulationFailure) {
        let groups = world.transactional?.partitions.map(\.group) ?? []
        for node in next.nodes.indices {
            var logs: [RaftGroupID: [RecordBatch]] = [:]
            for group in groups {
                let partition = next.replicas(of: group)[node]
                guard partition.lastStableOffset == partition.highWatermark else { throw failure("leaves a transaction open in \(group)") }
                logs[group] = try partition.allBatches()
            }
            try verifyTransactions(logs)
        }
    }

    private func verifyTransactions(_ logs: [RaftGroupID: [RecordBatch]]) throws(SimulationFailure) {
        guard let topic = world.transactional, let restore = restore(of: topic), restore.point != nil else { return }
        var records: [RaftGroupID: [String]] = [:]
        for (partition, part) in zip(topic.partitions, restore.parts) {
            let batches = logs[partition.group] ?? []
            let kept = batches.prefix { $0.header.baseOffset < part.endOffset }
            let original = try originalLog(of: partition.group)
            // The restore appends abort markers.
            guard original.starts(with: kept, by: { $0.bytes == $1.bytes }), kept.last?.header.nextOffset ?? 0 == part.endOffset else {
                throw failure("has a log of group \(partition.group) that is no prefix of the original")
            }
            records[partition.group] = try committedRecords(in: batches)
        }
        let groups = topic.partitions.map(\.group)
        for loop in world.transactionHistory.loops {
            let offset = Int(restore.offsets.first { $0.group == loop.name }?.offsets.first?.offset ?? 0)
            for group in groups {
                let found = (records[group] ?? []).filter { $0.hasPrefix("\(loop.name).") }
                guard found == (0..<offset).map({ loop.record($0, in: group) }) else {
                    throw failure("puts \(loop.name) at offset \(offset), but group \(group) has \(found.count) of its records")
                }
            }
        }
        // A `Transactor` writes its own markers, so no coordinator can hold its commits.
        let clients = Set(world.clients.indices.filter { world.clients[$0] is TransactionalProducer }.map { "\($0)" })
        func transaction(of record: String) -> [Substring] { Array(record.split(separator: ".").prefix(2)) }
        let present = Set(records.values.joined().map(transaction).filter { clients.contains(String($0[0])) })
        for group in groups {
            let found = Set(records[group] ?? [])
            let lacking = world.transactionHistory.committedRecords(in: group).first {
                present.contains(transaction(of: $0)) && !found.contains($0)
            }
            if let lacking { throw failure("has a transaction without its record \(lacking)") }
        }
    }

    private func originalLog(of group: RaftGroupID) throws(SimulationFailure) -> [RecordBatch] {
        guard let leader = world.replicas(of: group).first(where: \.isLeading) ?? world.replicas(of: group).first else { return [] }
        return try leader.allBatches()
    }

    private func committedRecords(in batches: [RecordBatch]) throws(SimulationFailure) -> [String] {
        var open = [Int64: [String]]()
        var committed: [String] = []
        do throws(RecordsError) {
            for batch in batches {
                let producer = batch.header.producerID
                if batch.header.isControl {
                    let ended = open.removeValue(forKey: producer) ?? []
                    if case .commit = try batch.controlMarker() { committed += ended }
                } else {
                    open[producer, default: []] += try batch.records(limit: 1 << 20).compactMap { $0.value.map { String(buffer: $0) } }
                }
            }
        } catch {
            throw failure("has a batch that cannot be decoded: \(error)")
        }
        return committed
    }

    private func restore(of topic: TopicRecord) -> TopicRestore? { plan.first { $0.entry.topic.id == "\(topic.id)" } }

    private func failure(_ what: String) -> SimulationFailure { SimulationFailure(.safety, "a restore to the recovery point \(what)") }
}

extension SimulatedWorld {
    fileprivate var archivedTopics: [TopicRecord] {
        (topics + [compacted] + (transactional.map { [$0] } ?? [])).filter { TopicConfigs.remoteStorageEnable.value(in: $0.configs) }
    }

    func awaitReplicas(of groups: [RaftGroupID], _ problem: String, until isDone: (Partition) -> Bool) throws(SimulationFailure) {
        // A request that the object store failed is retried within a minute.
        let end = queue.now + 120_000_000_000
        while let group = groups.first(where: { replicas(of: $0).count(where: isDone) < nodes.count }) {
            guard queue.now < end else { throw SimulationFailure(.liveness, "group \(group) \(problem)") }
            try run(until: queue.now + 500_000_000)
        }
    }
}
