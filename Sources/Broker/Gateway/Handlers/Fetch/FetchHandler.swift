import Environment
import KafkaMessages
import KafkaProtocol

/// Fetch, v0-v18.
///
/// - v0, v1: message sets of magic 0. v2, v3: magic 1. Kafka 4 has dropped these versions; Martlet serves them for old clients.
/// - v3: a size limit for the whole response (KIP-74).
/// - v4: isolation level. v5: log start. v7: sessions (KIP-227). v9: the client's leader epoch (KIP-320).
/// - v10: zstd. v11: rack, preferred replica (KIP-392). v12: flexible, diverging epochs. v13: topic ids. v15: replica state.
/// - v16: the current leader and its address (KIP-951). v17, v18: fields for replicas only.
final class FetchHandler: RequestHandler, Unaudited {
    static let versions: ClosedRange<Int16> = 0...18
    /// The handler itself forwards the partitions that the local replicas cannot serve: see ``LeaderReads``.
    static let forwarding = ForwardingRule.never

    // A class, so that each pending request holds all of these through one reference.
    let runtime: CoreRuntime
    let localNode: LocalNode
    let liveCluster: LiveCluster
    let fetchSessions: FetchSessions
    let cluster: ClusterState
    let accessControl: AccessControl
    let quotas: QuotaEnforcer
    let workers: RequestWorkers
    let partitions: PartitionClient
    let fetchWaits: FetchWaits

    init(
        runtime: CoreRuntime, localNode: LocalNode, liveCluster: LiveCluster, fetchSessions: FetchSessions, cluster: ClusterState,
        accessControl: AccessControl, quotas: QuotaEnforcer,
        workers: RequestWorkers, partitions: PartitionClient, fetchWaits: FetchWaits
    ) {
        self.runtime = runtime
        self.localNode = localNode
        self.liveCluster = liveCluster
        self.fetchSessions = fetchSessions
        self.cluster = cluster
        self.accessControl = accessControl
        self.quotas = quotas
        self.workers = workers
        self.partitions = partitions
        self.fetchWaits = fetchWaits
    }

    private static let finalEpoch: Int32 = -1
    private static let initialEpoch: Int32 = 0

    static func admit(_ message: inout FetchRequest, for access: Access) -> Admission<FetchResponse> {
        // ACLs may change while a fetch waits, so `PendingFetch` authorizes each read.
        .served
    }

    func handle(_ message: FetchRequest, _ request: Request) {
        let named = message.topics.reduce(message.forgottenTopicsData.count) { $0 + 1 + $1.partitions.count }
        guard request.context.take(work: named) else { return Self.refuse(message, request) }
        request.connection.fetches.noteFetch()
        let sessions = fetchSessions
        let usesTopicIDs = request.version >= 13
        switch message.sessionEpoch {
        case Self.finalEpoch, Self.initialEpoch:
            // Both epochs mean a full fetch, which closes the session that it names.
            if message.sessionId != 0 { sessions.close(message.sessionId) }
            let targets = message.targets
            var session: FetchSession.Selection?
            if message.sessionEpoch == Self.initialEpoch {
                session = sessions.open(targets, usesTopicIDs: usesTopicIDs, at: runtime.now)
            }
            PendingFetch(message, targets, session: session, isFull: true, request, self).locateAndRead()
        default:
            let conditions = FetchConditions(message, request, metadataVersion: cluster.metadataVersion)
            switch sessions.resume(message, usesTopicIDs: usesTopicIDs, under: conditions, at: runtime.now) {
            case .failure(let code): request.respond(FetchResponse.with { $0.errorCode = code })
            case .success(let session):
                let targets = session.partitions.map(\.target)
                let isClosed = session.isOfEmptySession
                PendingFetch(message, targets, session: isClosed ? nil : session, isFull: isClosed, request, self).locateAndRead()
            }
        }
    }

    /// Rejects a request that exceeds the work limit. Before v7 the response has no top-level error, so each partition gets one.
    private static func refuse(_ message: FetchRequest, _ request: Request) {
        request.respond(
            FetchResponse.with {
                $0.errorCode = .policyViolation
                guard request.version < 7 else { return }
                $0.responses = message.topics.map { topic in
                    .with {
                        $0.topic = topic.topic
                        $0.partitions = topic.partitions.map { partition in
                            .with {
                                $0.partitionIndex = partition.partition
                                $0.errorCode = .policyViolation
                                $0.highWatermark = -1
                                $0.records = .empty
                            }
                        }
                    }
                }
            })
    }
}
