import ClusterMetadata
import Environment
import Gateway
import KafkaMessages
import Storage

/// Collects the sizes of partitions from the cores that own them. Confined to the request's core.
///
/// It works through the partitions in slices, so that a node with many of them serves other requests in between.
final class LogDirSurvey {
    struct Requested {
        var topic: TopicRecord
        /// Nil for all of the topic's partitions.
        var indices: Set<Int32>?
    }

    private struct Place {
        var topic: String
        var index: Int32
        var group: RaftGroupID
    }

    typealias Topics = [DescribeLogDirsResponse.DescribeLogDirsTopic]

    private let runtime: CoreRuntime
    private let localNode: LocalNode
    private let partitions: PartitionClient
    private let withCompaction: Bool
    private let withPublishing: Bool
    private let done: (Topics) -> Void
    private let image: MetadataImage
    private var asked: ArraySlice<Requested>
    /// The next partition of the first topic in `asked`.
    private var nextIndex = 0
    private var topics: Topics = []

    init(
        of asked: [Requested], in image: MetadataImage, withCompaction: Bool, withPublishing: Bool, runtime: CoreRuntime,
        localNode: LocalNode,
        partitions: PartitionClient, done: @escaping (Topics) -> Void
    ) {
        self.asked = asked[...]
        self.image = image
        self.withCompaction = withCompaction
        self.withPublishing = withPublishing
        self.done = done
        self.runtime = runtime
        self.partitions = partitions
        self.localNode = localNode
    }

    /// Surveys the next slice, and then continues by itself.
    func step() {
        let places = takeSlice()
        let byCore = Dictionary(grouping: places.indices) { localNode.owner(of: places[$0].group) }
        var usages = [PartitionUsage?](repeating: nil, count: places.count)
        var open = byCore.count
        guard open > 0 else { return proceed() }
        for (core, positions) in byCore.sorted(by: { $0.key < $1.key }) {
            partitions.usage(of: positions.map { places[$0].group }, onCore: core) { [self] found in
                for (position, usage) in zip(positions, found) { usages[position] = usage }
                open -= 1
                guard open == 0 else { return }
                for case (let place, let usage?) in zip(places, usages) { add(usage, of: place) }
                proceed()
            }
        }
    }

    private func proceed() {
        guard !asked.isEmpty else { return done(topics) }
        _ = runtime.setTimer(at: runtime.now + .milliseconds(1)) { self.step() }
    }

    /// The next requested partitions that may have a replica on this node.
    private func takeSlice() -> [Place] {
        var places: [Place] = []
        while let next = asked.first, places.count < max(1, localNode.limits.raft.groupsPerTurn) {
            if nextIndex < next.topic.partitions.count {
                let partition = next.topic.partitions[nextIndex]
                let index = Int32(nextIndex)
                if partition.replicas.contains(localNode.id) || image.moves[partition.group] != nil, next.indices?.contains(index) ?? true {
                    places.append(Place(topic: next.topic.name, index: index, group: partition.group))
                }
            }
            nextIndex += 1
            if nextIndex >= next.topic.partitions.count {
                asked = asked.dropFirst()
                nextIndex = 0
            }
        }
        return places
    }

    private func add(_ usage: PartitionUsage, of place: Place) {
        if topics.last?.name != place.topic { topics.append(.with { $0.name = place.topic }) }
        var partition = DescribeLogDirsResponse.DescribeLogDirsPartition()
        partition.partitionIndex = place.index
        partition.partitionSize = usage.bytes + usage.incomingBytes
        if withCompaction, let compaction = usage.compaction {
            partition.dirtyBytes = compaction.dirtyBytes
            partition.compactedBytes = compaction.savedBytes
            partition.compactedAtMs = compaction.last?.milliseconds ?? -1
        }
        if withPublishing, let publishing = usage.publishing {
            partition.publishedOffset = publishing.offset
            partition.skippedOffsets = publishing.skipped
            partition.publishingResetId = publishing.resetID
        }
        topics[topics.count - 1].partitions.append(partition)
    }
}

/// The size in bytes of the volume that holds the node's data; -1 if it is unknown.
struct VolumeSpace: Sendable {
    var total: Int64 = -1
    /// The bytes that this node can still write.
    var usable: Int64 = -1

    /// May block, so call it on a worker thread.
    static func read(in environment: any NodeEnvironment) -> VolumeSpace {
        do throws(DiskError) {
            return VolumeSpace(total: try environment.disk.totalBytes(), usable: try environment.disk.freeBytes())
        } catch {
            environment.log(.warning, "cannot read the size of the disk: \(error)")
            return VolumeSpace()
        }
    }
}
