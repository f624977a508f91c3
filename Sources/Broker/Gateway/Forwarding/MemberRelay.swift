import Coordination
import Environment
import GroupCoordinator
import KafkaProtocol

/// Lets a former coordinator go on serving the classic members of one direct connection, by forwarding their requests. Sarama, kafka-go,
/// KafkaJS and ruby-kafka would give up their partitions after NOT_COORDINATOR. Confined to its core.
///
/// The relay begins with the first request that misses the coordinator, and lasts until the connection closes or the node stops.
final class MemberRelay {
    private unowned let forwarder: Forwarder
    /// Nil until the relay begins.
    private var session: ForwardingSession?
    /// Whether this node has been the coordinator for the connection. A client that has merely asked the wrong node gets NOT_COORDINATOR.
    private var hasServed = false
    /// The latest OffsetCommit that was left to this node's own handler. No forwarded commit may overtake it, or be overtaken by it.
    private var localCommit: ResponseSlot?
    private var forwardedCommit: ResponseSlot?

    private init(forwarder: Forwarder) { self.forwarder = forwarder }

    /// Call for each request of a direct listener, before its handler.
    /// - Returns: false if this node's own handler is to serve the request.
    static func forward(_ request: Request, with forwarder: Forwarder) -> Bool {
        switch request.apiKey {
        case .joinGroup, .syncGroup, .heartbeat:
            guard !request.connection.isForwarded else { return false }
            let session = request.groupSession
            if session.relay == nil, !ProvenClients.followsCoordinator(session.client, software: request.connection.clientSoftware) {
                session.relay = MemberRelay(forwarder: forwarder)
            }
            return session.relay?.forward(request) ?? false
        // A leave must not overtake a forwarded commit.
        case .offsetCommit, .offsetFetch, .leaveGroup: return request.connection.groupSession?.relay?.forward(request) ?? false
        default: return false
        }
    }

    private func forward(_ request: Request) -> Bool {
        func isPending(_ commit: ResponseSlot?) -> Bool { commit.map { $0 >= request.connection.oldestPendingSlot } ?? false }
        let relays = isPending(forwardedCommit) || forwarder.relaysMembers && !isPending(localCommit)
        if let session, relays, forwarder.forwardByRule(request, in: session) {
            if request.apiKey == .offsetCommit { forwardedCommit = request.slot }
            return true
        }
        if request.apiKey == .offsetCommit { localCommit = request.slot }
        return false
    }

    /// Call with the result that this node's coordinator has for a request.
    /// - Returns: true if the request is forwarded instead, and its handler must not respond.
    func takesOver<Value>(_ request: Request, after result: Result<Value, CoordinatorError>) -> Bool {
        guard case .failure(let error) = result else {
            hasServed = true
            return false
        }
        guard forwarder.relaysMembers, forwarder.cluster.expects(.forwarding) else { return false }
        guard hasServed, request.connection.isOpen, mayRepeat(request, after: error) else { return false }
        let session = session ?? ForwardingSession(request.connection, forwarder: forwarder)
        guard !session.wasPaused else { return false }
        self.session = session
        guard forwarder.takeOver(request, in: session) else { return false }
        if localCommit == request.slot {
            localCommit = nil
            forwardedCommit = request.slot
        }
        return true
    }

    private func mayRepeat(_ request: Request, after error: CoordinatorError) -> Bool {
        switch error {
        // Without a known leader, the request has already waited for an election.
        case .notCoordinator(let leader): if leader == nil { return false }
        case .outcomeUnknown: if request.apiKey == .offsetCommit { return false }
        case .overloaded, .stopping: return false
        }
        return switch request.apiKey {
        case .joinGroup, .syncGroup, .heartbeat: true
        case .offsetCommit: request.slot == localCommit
        // Later versions have a result for each of several groups.
        case .offsetFetch: request.version < 8
        default: false
        }
    }

    func connectionClosed(_ reason: CloseReason) { session.take()?.connectionClosed(reason) }
}
