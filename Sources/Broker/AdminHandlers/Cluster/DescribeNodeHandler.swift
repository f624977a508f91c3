import AdminProtocol
import ClusterHealth
import ClusterMetadata
import Environment
import Gateway
import KafkaMessages
import KafkaProtocol
import Placement
import Quotas
import Replication

/// Reports this node's status to `martlet doctor` and `martlet cluster status`.
struct DescribeNodeHandler: AdminHandler, Unaudited {
    static let access = OperationAccess.checkedByHandler

    let localNode: LocalNode
    let liveCluster: LiveCluster
    let meter: QuotaMeter
    let refusals: Refusals
    let featureParts: [any SharedPart]
    let health: NodeHealth
    let cluster: ClusterState
    let accessControl: AccessControl

    /// Any client may see the cluster's id, but the status requires Describe on the cluster.
    func handle(_ operation: DescribeNode, _ request: Request, respond: @escaping (DescribeClusterResponse) -> Void) {
        var response = DescribeClusterResponse()
        response.clusterId = "\(cluster.metadata.clusterID)"
        let access = accessControl.access(of: request)
        if access.allowsOnCluster(.describe) {
            let image = cluster.metadata
            describe(image, in: &response)
            response.hiddenTopics = Int32(clamping: image.topicNamesInOrder.count { !access.shows(.topic, $0) })
        }
        respond(response)
    }

    /// Reassignments that are listed. The partitions of further ones may be reported as lacking a majority until their new replicas catch
    /// up.
    private static let movesMax = 10_000
    /// The most throttled clients that a response lists.
    private static let throttledMax = 1000

    private func describe(_ image: MetadataImage, in response: inout DescribeClusterResponse) {
        response.nodeId = localNode.id.rawValue
        // `martlet doctor` checks the machine's own clock.
        let clock = localNode.environment.clock
        response.timeMs = ((clock as? ClusterClock)?.machine ?? clock).wallTime.milliseconds
        response.heardNodes = liveCluster.living.map(\.rawValue)
        response.shardsLacking = Int32(clamping: health.underReplicatedShards)
        response.certificates = health.certificates.ends.sorted { $0.key < $1.key }.map { file, end in
            .with {
                $0.file = file
                $0.endsAtMs = end.milliseconds
            }
        }
        response.compactionTroubles = health.compactionFailures(image)
        for part in featureParts { part.describe(in: &response) }
        describeHealth(image, in: &response)
        response.refusals = refusals.all.map { refusal, count in
            .with {
                $0.principal = refusal.principal.text
                $0.address = refusal.address
                $0.operation = refusal.operation.rawValue
                $0.resourceType = refusal.type.rawValue
                $0.resourceName = refusal.name.text
                $0.times = Int32(clamping: count.times)
                $0.lastMs = count.last.milliseconds
                $0.isTrial = refusals.isTrial
            }
        }
        response.refusalsDropped = Int64(refusals.dropped)
        response.metadataAgeMs = health.metadataAge.milliseconds
        response.quotaRests = meter.rests.prefix(Self.throttledMax).map { rest in
            .with {
                $0.quota = rest.quota.rawValue
                $0.who = "\(rest.entity)"
                $0.timeMs = rest.time.milliseconds
            }
        }
        response.memory = health.memory.shares.map { share in
            .with {
                $0.kind = share.kind.rawValue
                $0.bytes = Int64(share.bytes)
                $0.bytesMax = Int64(share.bytesMax)
            }
        }
    }

    private func inSyncMinimums(_ image: MetadataImage) -> [DescribeClusterResponse.InSyncMinimum] {
        let settings = cluster.settings
        let minimums = image.topics.values.compactMap { topic -> DescribeClusterResponse.InSyncMinimum? in
            guard let count = InSyncRule(of: topic, in: image, settings).exception(for: topic, in: image) else { return nil }
            let partitions = topic.partitions
            return .with {
                $0.topic = topic.name
                $0.replicas = Int32(clamping: count)
                $0.leaderless = partitions.indices.filter { liveCluster.leader(of: partitions[$0].group) == nil }.map { Int32($0) }
            }
        }
        return minimums.sorted { $0.topic < $1.topic }
    }

    /// The facts of the health verdict that a Metadata response does not contain.
    private func describeHealth(_ image: MetadataImage, in response: inout DescribeClusterResponse) {
        let diskRoom = health.diskRoomBytes
        response.diskRoomBytes = diskRoom ?? -1
        response.release = health.release
        response.problems = health.localProblems(image, diskRoomBytes: diskRoom).map { problem in
            .with {
                $0.kind = problem.kind.rawValue
                $0.text = problem.text
                $0.remedy = problem.remedy
            }
        }
        let conditions = cluster.conditions
        let wronglyAdvertised = conditions.wronglyAdvertised(in: image)
        response.nodeStates = image.nodesInOrder.map { record in
            .with {
                $0.nodeId = record.id.rawValue
                $0.state = image.state(of: record.id).rawValue
                $0.rack = record.rack
                $0.isCordoned = conditions.isCordoned(record.id, in: image)
                $0.isWronglyAdvertised = wronglyAdvertised.contains(record.id)
                // Its last report is from before its replicas were replaced.
                if conditions.outages[record.id] != nil, image.holdsNothing(record.id) { return $0.storedBytes = 0 }
                guard let disk = conditions.disks[record.id] else { return }
                $0.volumeBytes = disk.volumeBytes
                $0.storedBytes = disk.storedBytes
                $0.roomBytes = disk.roomBytes
            }
        }
        let findings = SecurityFindings(image)
        response.securityProblems = image.nodesInOrder.flatMap { record in
            findings.problems(of: record.id).map { problem in
                .with {
                    $0.nodeId = record.id.rawValue
                    $0.kind = problem.kind.rawValue
                    $0.text = problem.text
                    $0.remedy = problem.remedy
                }
            }
        }
        response.metadataVoters = (image.shards?.replicas ?? []).map(\.rawValue)
        response.balanceMode = BalanceMode(cluster.settings, in: image).rawValue
        response.shardsWithoutLeader = Int32(clamping: health.leaderlessShards(image))
        response.inSyncMinimums = inSyncMinimums(image)
        let sync = liveCluster.sync
        var left = image.moves.isEmpty ? 0 : Self.movesMax
        for name in left > 0 ? image.topicNamesInOrder : [] {
            let partitions = image.topics[name]?.partitions ?? []
            let moving = partitions.indices.filter { image.moves[partitions[$0].group] != nil }.prefix(left).map { Int32($0) }
            left -= moving.count
            if !moving.isEmpty {
                response.moves.append(
                    .with {
                        $0.topic = name
                        $0.partitions = moving
                        $0.former = moving.map { index in
                            let partition = partitions[Int(index)]
                            let leader = liveCluster.leader(of: partition.group)?.node
                            let members = ReplicaSet(partition.group, target: partition.replicas, ledBy: leader, in: image, sync)
                            return .with { $0.nodes = members.voters.map(\.rawValue) }
                        }
                        $0.targets = moving.map { index in
                            .with {
                                $0.nodes = partitions[Int(index)].replicas.map(\.rawValue)
                                $0.reason = image.reason(forMoving: partitions[Int(index)], conditions)
                            }
                        }
                    })
            }
        }
    }
}
