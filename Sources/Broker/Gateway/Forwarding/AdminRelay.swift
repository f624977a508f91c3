import Coordination
import Environment
import GroupCoordinator
import KafkaProtocol

/// Lets a former coordinator go on serving librdkafka's admin client on one direct connection. That client keeps a coordinator for as long
/// as it can connect to it, and crashes if OffsetFetch returns NOT_COORDINATOR (confluentinc/librdkafka#5040). Confined to its core.
///
/// OffsetCommit is not relayed. It may come from a consumer that has since committed a later offset to the new coordinator.
final class AdminRelay {
    private unowned let forwarder: Forwarder
    /// Nil until a request misses the coordinator.
    private var session: ForwardingSession?

    private init(forwarder: Forwarder) { self.forwarder = forwarder }

    /// Call for each request of a direct listener, before its handler.
    static func attach(to request: Request, with forwarder: Forwarder) {
        switch request.apiKey {
        case .offsetFetch, .describeGroups, .consumerGroupDescribe, .deleteGroups, .offsetDelete:
            guard !request.connection.isForwarded, ProvenClients.holding(of: request.connection.clientSoftware) == .timesOut else { return }
            let session = request.groupSession
            guard session.members.isEmpty else { return }
            if session.adminRelay == nil { session.adminRelay = AdminRelay(forwarder: forwarder) }
            request.context.adminRelay = session.adminRelay
        default: break
        }
    }

    /// Call when this node's coordinator has failed to serve a group of the request.
    /// - Returns: true if the whole request is forwarded instead, and its handler must not respond.
    func takesOver(_ request: Request, of shard: RaftGroupID, after error: CoordinatorError) -> Bool {
        switch error {
        // Without a known leader, the request has already waited for an election.
        case .notCoordinator(let leader): if leader == nil, forwarder.server(of: .shard(shard)) == nil { return false }
        case .outcomeUnknown, .stopping: if request.apiKey == .deleteGroups || request.apiKey == .offsetDelete { return false }
        case .overloaded: return false
        }
        guard request.connection.isOpen, forwarder.cluster.expects(.forwarding) else { return false }
        let session = session ?? ForwardingSession(request.connection, forwarder: forwarder)
        session.survivesPauses = true
        self.session = session
        // Other groups of the request may miss their coordinators too.
        request.context.adminRelay = nil
        return forwarder.takeOver(request, in: session)
    }

    func connectionClosed(_ reason: CloseReason) { session.take()?.connectionClosed(reason) }
}
