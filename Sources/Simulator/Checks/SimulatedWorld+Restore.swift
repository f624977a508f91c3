import ClusterMetadata
import Environment
import KafkaProtocol
import RecordLog
import Storage

// All machines are lost, and a new cluster gets the topics from the archive, with faults of its own meanwhile.

extension SimulatedWorld {
    /// Every replica of the new cluster has what was acknowledged to this one's clients, under the same offsets.
    func verifyRestore() throws(SimulationFailure) {
        guard archive != nil else { return }
        let archived = groups + compacted.partitions.map(\.group)
        try awaitReplicas(of: archived, "is not archived to its end") { $0.archiveReport?.waitingBytes == 0 }
        for case let producer as KeyedProducer in clients { try producer.verify(self) }
        if replicas(of: compacted.partitions[0].group).contains(where: { $0.inspector.archiveCleanedUpTo > 0 }) { saw(.archiveCompacted) }
        trace.note("\(queue.now) a new cluster begins with the archive")
        let next = SimulatedWorld(seed: seed, mutant: nodes[0].configuration.mutant, trace: trace, after: self) {
            $0 = profile
            $0.duration = .seconds(4)
        }
        defer { next.end() }
        try next.endureFaults()
        try next.awaitReplicas(of: archived, "is not restored") { !$0.inspector.isToBeRestored }
        for group in groups {
            // Of a partition whose records are all deleted the archive has nothing, not even where it ended.
            guard let former = replicas(of: group).max(by: { $0.logStart < $1.logStart }), former.logStart < former.highWatermark else {
                continue
            }
            for (node, partition) in next.replicas(of: group).enumerated() {
                guard partition.logStart <= former.logStart else {
                    throw SimulationFailure(
                        .safety, "group \(group) began at \(former.logStart), and is restored from \(partition.logStart)")
                }
                try verify(partition, from: former.logStart, on: node)
            }
            saw(.recordsRestored)
        }
        for case let producer as KeyedProducer in clients { try producer.verify(next) }
    }

    /// As `martlet archive restore` makes it, but without retention, which would take what is to be compared.
    func restored(_ topic: TopicRecord, using identity: inout SeededRandom) -> TopicRecord {
        let names = (archive?.objects ?? [:]).keys
        let places = topic.partitions.indices.map { ArchivePlace(topic: topic.name, topicID: "\(topic.id)", partition: Int32($0)) }
        let origin = ArchiveOrigin(
            topicID: "\(topic.id)", epoch: places.flatMap { names.compactMap($0.parts(of:)) }.map(\.epoch).max() ?? 0)
        var configs = ["remote.storage.enable": "true", "archive.origin": "\(origin)", "retention.ms": "-1"]
        for name in ["cleanup.policy", "delete.retention.ms"] { configs[name] = topic.configs[name] }
        return TopicRecord(name: topic.name, id: KafkaUUID.random(using: &identity), partitions: topic.partitions, configs: configs)
    }

    func awaitReplicas(of groups: [RaftGroupID], _ problem: String, until isDone: (Partition) -> Bool) throws(SimulationFailure) {
        // Whoever the store has refused tries again within a minute.
        let end = queue.now + 120_000_000_000
        while let group = groups.first(where: { replicas(of: $0).count(where: isDone) < nodes.count }) {
            guard queue.now < end else { throw SimulationFailure(.liveness, "group \(group) \(problem)") }
            try run(until: queue.now + 500_000_000)
        }
    }
}
