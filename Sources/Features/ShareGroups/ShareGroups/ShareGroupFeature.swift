package import ClusterMetadata
package import Environment
package import Gateway
import KafkaProtocol
package import Node
package import PeerCalls
import Replication
import ShareDelivery
package import Storage

/// Share groups (KIP-932).
package struct ShareGroupFeature: NodeFeature {
    package static let limitKeys = ShareLimits.keys
    package static var partitionSection: (any FeatureSection.Type)? { DeliverySection.self }
    package static var metrics: (any FeatureMetrics.Type)? { ShareGroupMetrics.self }

    package static let routes: [Route] = [
        Route { ShareAcknowledgeHandler(shares: $0.part(ShareRequests.self)) },
        Route { ShareFetchHandler(shares: $0.part(ShareRequests.self)) },
        Route {
            AlterShareGroupOffsetsHandler(
                cluster: $0.cluster, accessControl: $0.accessControl, coordinatorClient: $0.coordinatorClient, shareStates: $0.shareStates,
                gate: $0.groupAdmission)
        },
        Route { DeleteShareGroupOffsetsHandler(cluster: $0.cluster, coordinatorClient: $0.coordinatorClient) },
        Route {
            DescribeShareGroupOffsetsHandler(
                cluster: $0.cluster, accessControl: $0.accessControl, coordinatorClient: $0.coordinatorClient, shareStates: $0.shareStates)
        },
        Route {
            ShareGroupDescribeHandler(accessControl: $0.accessControl, coordinatorClient: $0.coordinatorClient)
        },
        Route {
            ShareGroupHeartbeatHandler(
                coordinatorClient: $0.coordinatorClient, disconnects: $0.disconnects, gate: $0.groupAdmission,
                liveCluster: $0.shared.liveCluster
            )
        },
    ]

    private let sessions: ShareSessions

    package init(_ localNode: LocalNode) { sessions = ShareSessions(localNode.limits, staticConfigs: localNode.staticConfigs) }

    package func makeParts(of core: GatewayCore) -> [any FeaturePart] {
        let shared = core.shared
        let deadLetterTargets = DeadLetterTargets(
            runtime: core.runtime, localNode: shared.localNode, cluster: core.cluster, liveCluster: shared.liveCluster,
            peerClient: shared.peerClient, topicCreator: core.topicCreator, controllerClient: core.controllerClient,
            producerIDs: core.producerIDs, problems: shared.problems, accessControl: core.accessControl)
        let leaders = ShareLeaders(
            runtime: core.runtime, localNode: shared.localNode, cluster: core.cluster, engine: core.engine,
            budget: sessions.budget, rejections: shared.limitRejections, deadLetterTargets: deadLetterTargets,
            liveCluster: shared.liveCluster, peerClient: shared.peerClient)
        let requests = ShareRequests(
            leaders: leaders, sessions: sessions, liveCluster: shared.liveCluster, accessControl: core.accessControl, quotas: core.quotas,
            fetchWaits: core.fetchWaits, groupGate: core.groupAdmission)
        let states = ShareStateClient(
            runtime: core.runtime, cluster: core.cluster, liveCluster: shared.liveCluster, peerClient: shared.peerClient)
        return [requests, states]
    }

    package static func configure(
        _ partition: inout PartitionSettings, of topic: TopicRecord, _ settings: TopicSettings, in image: MetadataImage
    ) {
        partition.expiresProducers = !TopicConfigs.deadLetterGroupEnable.value(in: topic.configs)
    }

    package func makeServices(_ context: CoreContext) -> [(any CoreService)?] { [ShareReporter(context)] }

    package static func addPeerHandlers(to table: inout PeerHandlerTable, cores: CoreInboxes) {
        table.add(ShareStateCall.self) { call, _, respond in
            cores.home.post { $0.gateway.shareLeaders.operations.perform(call.requests, done: respond) }
        }
        table.add(DeadLettersCall.self) { call, _, respond in
            cores.owner(of: call.partition).post { $0.gateway.shareLeaders.operations.appendDeadLetters(call, done: respond) }
        }
        table.add(DeadLetterSearchCall.self) { call, _, respond in
            cores.owner(of: call.partition).post { $0.gateway.shareLeaders.deadLetterSearch.perform(call, done: respond) }
        }
        table.add(PauseMemberCall.self) { call, _, respond in
            cores.gather { core, deliver in
                deliver(core.gateway.shareLeaders.perform(call))
            } done: { (areBusy: [Bool]) in
                respond(areBusy.contains(true))
            }
        }
        table.add(ShareStatesCall.self) { call, _, respond in
            findShareStates(in: call.partitions, on: cores) { respond($0.map(DeliverySnapshots.snapshots)) }
        }
    }

    /// A worker thread lists the states.
    private static func findShareStates(
        in partitions: [RaftGroupID], on cores: CoreInboxes,
        respond: @escaping @Sendable ([(start: ShareStart, state: DeliveryState)]?) -> Void
    ) {
        cores.gather { core, deliver in
            deliver(core.gateway.shareLeaders.tables(of: partitions.filter(core.context.owns)))
        } done: { (found: [[(partition: RaftGroupID, table: DeliveryTable)]?]) in
            guard !found.contains(where: { $0 == nil }) else { return respond(nil) }
            cores.environment.readLane.run { respond(found.flatMap { $0 ?? [] }.flatMap { DeliverySnapshots.states(of: $1, in: $0) }) }
        }
    }
}

/// Reports the metrics of a core's share groups, the usage of their limits, and the unfinished records that they have lost.
private final class ShareReporter: FeatureObserver {
    private static let usageInterval: Duration = .seconds(5)

    private let leaders: ShareLeaders
    private let context: CoreContext
    private var nextUsage = Instant.origin

    init(_ context: CoreContext) {
        leaders = context.gateway.shareLeaders
        self.context = context
    }

    /// It uses turns that happen anyway.
    func turn(at now: Instant) -> Instant? {
        guard now >= nextUsage else { return nil }
        nextUsage = now + Self.usageInterval
        context.problems.limits.set("shares-\(context.index)", leaders.limitUsages)
        return nil
    }

    func inspect(_ partition: Partition) { leaders.inspect(partition.group) }

    var metrics: (any Sendable)? { ShareCoreMetrics(partitions: leaders.reportTables) }
}

private struct ShareCoreMetrics {
    var partitions: [SortedNameTable<SharePartitionReport>]
}

extension CoreReport {
    /// One report for each share group in each partition that this core leads.
    var shares: [SharePartitionReport] { metrics(ShareCoreMetrics.self)?.partitions.flatMap { $0.map(\.value) } ?? [] }
}

extension GatewayCore {
    package var shareLeaders: ShareLeaders { part(ShareRequests.self).leaders }
    package var shareStates: ShareStateClient { part(ShareStateClient.self) }
}
