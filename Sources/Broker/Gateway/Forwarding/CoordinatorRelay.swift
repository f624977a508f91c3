import Coordination
import Environment
import GroupCoordinator
import KafkaProtocol

/// Lets a former coordinator go on serving one direct connection by forwarding its requests, if NOT_COORDINATOR may harm its client.
/// A former leader does the same with ListOffsets. Confined to its core.
///
/// The classic members of Sarama, kafka-go, KafkaJS and ruby-kafka would give up their partitions. librdkafka's admin client keeps a
/// coordinator for as long as it can connect to it, and crashes if OffsetFetch fails (confluentinc/librdkafka#5040). kafka-python's
/// admin client keeps the coordinators of groups and of transactions for its whole life.
///
/// This node's own coordinator gets each request first. ``CoordinatorRetries`` passes on those that miss it, in their order, and a
/// ``ForwardingSession`` keeps that order from there.
final class CoordinatorRelay {
    private unowned let forwarder: Forwarder
    /// Nil until a request misses the coordinator.
    private var session: ForwardingSession?
    /// Whether classic members use the connection.
    private var hasMembers = false
    /// Whether this node has been the coordinator for the connection. A member that has merely asked the wrong node gets NOT_COORDINATOR.
    private var hasServed = false
    /// Set after the members' first miss. Their later requests skip this node's coordinator.
    private var forwardsMembers = false
    /// The latest OffsetCommit that was left to this node's own handler, and the latest that was forwarded.
    private var localCommit: ResponseSlot?
    private var forwardedCommit: ResponseSlot?
    /// If a later commit were forwarded, librdkafka would overwrite it with its retry of the failed one.
    private var hasFailedCommit = false

    private init(forwarder: Forwarder) { self.forwarder = forwarder }

    /// Call for each request of a direct listener, before its handler.
    /// - Returns: false if this node's own handler is to serve the request.
    static func forward(_ request: Request, with forwarder: Forwarder) -> Bool {
        guard mayRelay(request) else { return false }
        let session = request.groupSession
        let relay = session.relay ?? CoordinatorRelay(forwarder: forwarder)
        session.relay = relay
        if relay.forward(request) { return true }
        request.context.relay = relay
        return false
    }

    private static func mayRelay(_ request: Request) -> Bool {
        let connection = request.connection
        guard !connection.isForwarded else { return false }
        var hasMembers: Bool { connection.groupSession?.relay?.hasMembers == true }
        // A consumer with assigned partitions looks the same.
        var isAdmin: Bool { connection.groupSession?.members.isEmpty != false && !connection.traits.contains(.retriesElsewhere) }
        return switch request.apiKey {
        case .joinGroup, .syncGroup, .heartbeat: hasMembers || !connection.traits.contains(.membersFollowCoordinator)
        case .leaveGroup: hasMembers
        case .offsetCommit, .offsetFetch: hasMembers || isAdmin
        case .describeGroups, .consumerGroupDescribe, .deleteGroups, .offsetDelete, .describeTransactions, .listOffsets:
            !hasMembers && isAdmin
        default: false
        }
    }

    private func forward(_ request: Request) -> Bool {
        if request.apiKey == .joinGroup || request.apiKey == .syncGroup || request.apiKey == .heartbeat { hasMembers = true }
        // No request, not even a leave while the node stops, may overtake a commit.
        if forwardsMembers, !isPending(localCommit, beside: request),
            forwarder.relaysMembers || isPending(forwardedCommit, beside: request),
            let session, forwarder.forwardByRule(request, in: session)
        {
            if request.apiKey == .offsetCommit { forwardedCommit = request.slot }
            return true
        }
        if request.apiKey == .offsetCommit { localCommit = request.slot }
        return false
    }

    private func isPending(_ slot: ResponseSlot?, beside request: Request) -> Bool {
        slot.map { $0 >= request.connection.oldestPendingSlot } ?? false
    }

    func noteServed() { hasServed = true }

    /// Whether a forwarded request for the shard has no response yet. A later one must then follow it.
    func isForwarding(to shard: RaftGroupID) -> Bool { session?.queues.hasParts(for: shard) ?? false }

    /// Whether another attempt can succeed after this node's coordinator has failed the request.
    ///
    /// A change by a non-member is repeated after an unknown outcome too, as its client would repeat it. A node that wakes from a pause
    /// proposes changes until it learns of the election.
    func mayRepeat(_ request: Request, in shard: RaftGroupID, after error: CoordinatorError) -> Bool {
        let isCommit = request.apiKey == .offsetCommit
        let mayRepeat =
            switch error {
            // Without a known leader, the request has already waited for an election.
            case .notCoordinator(let leader): leader != nil || forwarder.server(of: .shard(shard)) != nil
            case .outcomeUnknown, .stopping: !hasMembers || !isCommit
            case .overloaded: false
            }
        if isCommit, !mayRepeat { hasFailedCommit = true }
        return mayRepeat
    }

    /// Whether the partition has no leader, and is not merely electing one. A forwarded request would wait for it in vain, and delay the
    /// connection's other responses.
    func hasOutage(topic: String, partition index: Int32) -> Bool {
        let metadata = forwarder.cluster.metadata
        guard let partitions = metadata.topics[topic]?.partitions, partitions.indices.contains(Int(index)) else { return false }
        let partition = partitions[Int(index)]
        guard forwarder.server(of: .partition(partition)) == nil else { return false }
        return forwarder.liveCluster.standIn(for: partition, in: metadata, forwarder.cluster.presence) == nil
    }

    /// Call when a request that may be repeated has missed its coordinator or leader.
    /// - Parameter isOvertaken: whether a later request may have taken effect on this node.
    /// - Returns: true if the whole request is forwarded instead, and its handler must not respond.
    func takesOver(_ request: Request, isOvertaken: Bool = false) -> Bool {
        let isCommit = request.apiKey == .offsetCommit
        guard !(isOvertaken && (isCommit || hasMembers)), let session = openSession(for: request), forwarder.takeOver(request, in: session)
        else {
            if isCommit { hasFailedCommit = true }
            return false
        }
        // Other groups of the request may miss their coordinators too.
        request.context.relay = nil
        forwardsMembers = hasMembers
        if localCommit == request.slot { localCommit = nil }
        if isCommit { forwardedCommit = request.slot }
        return true
    }

    /// Nil if the request must not be forwarded.
    private func openSession(for request: Request) -> ForwardingSession? {
        guard request.connection.isOpen, forwarder.cluster.nodeCount > 1 else { return nil }
        let session = session ?? ForwardingSession(request.connection, forwarder: forwarder)
        if hasMembers {
            guard hasServed, forwarder.relaysMembers, !session.wasPaused else { return nil }
        } else if request.apiKey == .offsetCommit {
            guard isCurrent(request) else { return nil }
        }
        session.survivesPauses = !hasMembers
        self.session = session
        return session
    }

    /// Whether the client cannot have sent a later commit to another coordinator.
    private func isCurrent(_ commit: Request) -> Bool {
        // A consumer hangs up before it turns to another coordinator. A member shows itself only with its first request.
        guard !hasFailedCommit, commit.connection.isAwaited, commit.groupSession.members.isEmpty else { return false }
        // The commit may have waited unread through a pause, and the hang-up may arrive only after it.
        let now = forwarder.runtime.environment.clock.now
        return now - commit.receivedAt < PauseWatch.longPause
            && !forwarder.pauses.wasPausedLong(since: commit.connection.establishedAt, at: now)
    }

    func connectionClosed(_ reason: CloseReason) { session.take()?.connectionClosed(reason) }
}
