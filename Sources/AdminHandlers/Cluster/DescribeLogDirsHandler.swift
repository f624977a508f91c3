import ClusterMetadata
import Environment
import Gateway
import KafkaMessages
import KafkaProtocol
import Storage

/// DescribeLogDirs, v0-v4 (KIP-113): the disk usage of the partitions on this node.
///
/// - v1: throttle time. v2: flexible. v3: a top-level error code.
/// - v4: size and free bytes of the volume (KIP-827).
/// - On request: compaction progress (`IncludeCompaction`, a Martlet extension).
struct DescribeLogDirsHandler: RequestHandler {
    static let versions: ClosedRange<Int16> = 0...4

    let runtime: CoreRuntime
    let shared: GatewayShared
    let cluster: ClusterState
    let partitions: PartitionClient

    static func admit(_ message: inout DescribeLogDirsRequest, for access: Access) -> Admission<DescribeLogDirsResponse> {
        access.toCluster(.describe) { code in .with { $0.errorCode = code } }
    }

    func handle(_ message: DescribeLogDirsRequest, _ request: Request) {
        guard request.context.take(work: (message.topics ?? []).reduce(0) { $0 + 1 + $1.partitions.count }) else {
            return request.respond(
                DescribeLogDirsResponse.with {
                    $0.errorCode = .policyViolation
                    // Before v3 there is no top-level error code.
                    $0.results = [.with { $0.errorCode = .policyViolation }]
                })
        }
        let places = places(message)
        var byCore: [Int: [RaftGroupID]] = [:]
        for place in places { byCore[shared.owner(of: place.group), default: []].append(place.group) }
        let survey = LogDirSurvey(open: byCore.count + 1) { usages, space in
            respond(places, usages, space, message.includeCompaction, request)
        }
        for (owner, groups) in byCore.sorted(by: { $0.key < $1.key }) {
            partitions.usage(of: groups, onCore: owner) { survey.add(zip(groups, $0)) }
        }
        runtime.runOnLane(work: { VolumeSpace.read(in: $0) }, done: { survey.add($0) })
    }

    private struct Place {
        var topic: String
        var index: Int32
        var group: RaftGroupID
    }

    /// The requested partitions that have a replica on this node. A null topic list requests all.
    private func places(_ message: DescribeLogDirsRequest) -> [Place] {
        let image = cluster.metadata
        let asked: [(String, Set<Int32>?)] =
            message.topics.map { topics in
                // Merge in place, because a topic may be repeated many times.
                var indices = NameTable<Set<Int32>>()
                for topic in topics { indices[topic.topic, default: []].formUnion(topic.partitions) }
                return indices.inOrder.map { ($0.name, $0.value) }
            } ?? image.topicNamesInOrder.map { ($0, nil) }
        return asked.flatMap { name, indices -> [Place] in
            guard let topic = image.topics[name] else { return [] }
            return topic.partitions.enumerated().compactMap { index, partition in
                guard partition.replicas.contains(shared.node), indices?.contains(Int32(index)) ?? true else { return nil }
                return Place(topic: name, index: Int32(index), group: partition.group)
            }
        }
    }

    private func respond(
        _ places: [Place], _ usages: [RaftGroupID: PartitionUsage], _ space: VolumeSpace, _ withCompaction: Bool, _ request: Request
    ) {
        var directory = DescribeLogDirsResponse.DescribeLogDirsResult()
        directory.logDir = shared.logDirectory
        directory.totalBytes = space.total
        directory.usableBytes = space.usable
        for place in places {
            guard let usage = usages[place.group] else { continue }
            if directory.topics.last?.name != place.topic { directory.topics.append(.with { $0.name = place.topic }) }
            directory.topics[directory.topics.count - 1].partitions.append(
                .with {
                    $0.partitionIndex = place.index
                    $0.partitionSize = usage.bytes
                    guard withCompaction, let compaction = usage.compaction else { return }
                    $0.dirtyBytes = compaction.dirtyBytes
                    $0.compactedBytes = compaction.savedBytes
                    $0.compactedAtMs = compaction.last?.milliseconds ?? -1
                })
        }
        request.respond(DescribeLogDirsResponse.with { $0.results = [directory] })
    }
}
