import ClusterMetadata
import Environment
import Gateway
import KafkaMessages
import KafkaProtocol
import Storage

/// DescribeLogDirs, v0-v5 (KIP-113): the disk usage of the partitions on this node.
///
/// - v1: throttle time. v2: flexible. v3: a top-level error code.
/// - v4: size and free bytes of the volume (KIP-827).
/// - v5: whether the directory is cordoned (KIP-1066). It is also while the node is being decommissioned.
/// - On request: the progress of compaction and of publishing (`IncludeCompaction` and `IncludePublishing`, Martlet extensions).
struct DescribeLogDirsHandler: RequestHandler, Unaudited {
    static let versions: ClosedRange<Int16> = 0...5
    static let forwarding = ForwardingRule.logDirsOfAllNodes

    let runtime: CoreRuntime
    let localNode: LocalNode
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
        LogDirSurvey(
            of: asked(message), in: cluster.metadata, withCompaction: message.includeCompaction, withPublishing: message.includePublishing,
            runtime: runtime,
            localNode: localNode, partitions: partitions
        ) {
            topics in
            runtime.runOnLane(work: { VolumeSpace.read(in: $0) }, done: { respond(topics, $0, request) })
        }
        .step()
    }

    /// The requested topics that exist. A null topic list requests all.
    private func asked(_ message: DescribeLogDirsRequest) -> [LogDirSurvey.Requested] {
        let image = cluster.metadata
        let asked: [(String, Set<Int32>?)] =
            message.topics.map { topics in
                // Merge in place, because a topic may be repeated many times.
                var indices = NameTable<Set<Int32>>()
                for topic in topics { indices[topic.topic, default: []].formUnion(topic.partitions) }
                return indices.inOrder.map { ($0.name, $0.value) }
            } ?? image.topicNamesInOrder.map { ($0, nil) }
        return asked.compactMap { name, indices in image.topics[name].map { LogDirSurvey.Requested(topic: $0, indices: indices) } }
    }

    private func respond(_ topics: LogDirSurvey.Topics, _ space: VolumeSpace, _ request: Request) {
        var directory = DescribeLogDirsResponse.DescribeLogDirsResult()
        directory.logDir = localNode.logDirectory
        directory.totalBytes = space.total
        directory.usableBytes = space.usable
        directory.topics = topics
        directory.isCordoned =
            cluster.metadata.state(of: localNode.id) == .leaving || localNode.isCordoned(in: cluster.metadata)
        request.respond(DescribeLogDirsResponse.with { $0.results = [directory] })
    }
}
