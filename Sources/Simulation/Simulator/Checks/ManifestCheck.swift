import ArchiveFormat
import ClusterMetadata
import Environment
import KafkaProtocol
import Storage

/// Checks that the archive's manifest never names a deleted object, and that in the end it describes the cluster.
enum ManifestCheck {
    /// What a restore would now miss because an object or a page of a manifest has been deleted; nil if nothing.
    static func problem(afterDeleting name: String, in bucket: SimulatedBucket) -> String? {
        // Both `topics/NAME/ID/PARTITION/OBJECT` and `manifest/topics/ID/PARTITION/PAGE`.
        let parts = name.split(separator: "/").map(String.init)
        guard parts.count == 5, let partition = Int32(parts[3]) else { return nil }
        do {
            guard let owner = try ArchiveOwner.read(in: bucket),
                let topic = try ClusterManifest.read(ownerEpoch: owner.epoch, in: bucket)?.topics.first(where: { $0.id == parts[2] })
            else { return nil }
            let place = ArchivePlace(topic: topic.folder, topicID: topic.id, partition: partition)
            let segments = try PartitionManifest.read(place, ownerEpoch: owner.epoch, in: bucket)?.segments ?? []
            guard let deleted = place.parts(of: name), segments.contains(where: { $0.name == deleted }) else { return nil }
            return "\(name) was deleted although the manifest names it"
        } catch {
            return "after the deletion of \(name), the manifest cannot be read: \(error)"
        }
    }

    static func run(in world: SimulatedWorld) throws(SimulationFailure) {
        guard let bucket = world.archive?.bucket else { return }
        // A request that the object store failed is retried within a minute.
        let end = world.queue.now + 120_000_000_000
        while true {
            if let violation = bucket.violation { throw SimulationFailure(.safety, violation) }
            let problem: String?
            do { problem = try difference(between: world, and: bucket) } catch {
                throw SimulationFailure(.safety, "the manifest cannot be read: \(error)")
            }
            guard let problem else { return }
            guard world.queue.now < end else { throw SimulationFailure(.liveness, problem) }
            try world.run(until: world.queue.now + 1_000_000_000)
        }
    }

    private static func difference(between world: SimulatedWorld, and bucket: SimulatedBucket) throws -> String? {
        let image = HealthTruth.newestImage(in: world)
        guard let owner = try ArchiveOwner.read(in: bucket), owner.clusterID == "\(image.clusterID)",
            let cluster = try ClusterManifest.read(ownerEpoch: owner.epoch, in: bucket)
        else { return "the archive has no manifest of this cluster" }
        let topics = image.topicNamesInOrder.filter { $0 != OffsetsTopic.name }.compactMap { image.topics[$0] }
        guard
            cluster.topics.map({ "\($0.name) \($0.id) \($0.partitions)" }) == topics.map({ "\($0.name) \($0.id) \($0.partitions.count)" }),
            cluster.rules == image.acls.inOrder
        else { return "the manifest has other topics or ACLs than the cluster" }
        for topic in topics where topic.writesToArchive {
            for record in topic.partitions {
                guard let leader = world.replicas(of: record.group).first(where: \.isLeading),
                    let manifest = try PartitionManifest.read(leader.settings.place, ownerEpoch: owner.epoch, in: bucket),
                    manifest.startOffset == leader.logStart, manifest.endOffset == leader.highWatermark,
                    manifest.segments.count == leader.archiveReport?.objects
                else { return "the manifest of group \(record.group) differs from the partition" }
                if manifest.segments.contains(where: { $0.generation > 0 }), leader.settings.compaction == nil { world.saw(.archiveMerged) }
            }
        }
        return nil
    }
}
