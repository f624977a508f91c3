import Coordination
import Environment
import GroupCoordinator
import KafkaProtocol

/// Lets a former coordinator go on serving one direct connection by forwarding its requests, if NOT_COORDINATOR would harm its client.
/// A former leader does the same with librdkafka's ListOffsets. Confined to its core.
final class CoordinatorRelay {
    private enum Client {
        /// Sarama, kafka-go, KafkaJS and ruby-kafka would give up their partitions. After the first miss, all their requests are forwarded.
        case classicMembers
        /// It keeps a coordinator for as long as it can connect to it, and crashes if OffsetFetch fails (confluentinc/librdkafka#5040).
        /// A consumer with assigned partitions looks the same. Each request is forwarded only after its own miss.
        case librdkafkaAdmin
    }

    private unowned let forwarder: Forwarder
    private let client: Client
    /// Nil until a request misses the coordinator.
    private var session: ForwardingSession?
    /// Whether this node has been the coordinator for the connection. A member that has merely asked the wrong node gets NOT_COORDINATOR.
    private var hasServed = false
    private var commits = CommitOrder()
    /// If a later commit were forwarded, librdkafka would overwrite it with its retry of the failed one.
    private var hasFailedCommit = false

    private init(for client: Client, forwarder: Forwarder) {
        self.client = client
        self.forwarder = forwarder
    }

    /// Call for each request of a direct listener, before its handler.
    /// - Returns: false if this node's own handler is to serve the request.
    static func forward(_ request: Request, with forwarder: Forwarder) -> Bool {
        guard let client = client(of: request) else { return false }
        let session = request.groupSession
        let relay = session.relay ?? CoordinatorRelay(for: client, forwarder: forwarder)
        session.relay = relay
        if relay.forward(request) { return true }
        request.context.relay = relay
        return false
    }

    /// Nil if the request is never relayed.
    private static func client(of request: Request) -> Client? {
        let connection = request.connection
        guard !connection.isForwarded else { return nil }
        var hasMembers: Bool { connection.groupSession?.relay?.client == .classicMembers }
        var admin: Client? {
            connection.groupSession?.members.isEmpty != false && ProvenClients.isLibrdkafka(connection.clientSoftware)
                ? .librdkafkaAdmin : nil
        }
        switch request.apiKey {
        case .joinGroup, .syncGroup, .heartbeat:
            if hasMembers { return .classicMembers }
            return ProvenClients.followsCoordinator(request.groupSession.client, software: connection.clientSoftware)
                ? nil : .classicMembers
        // A leave must not overtake a forwarded commit.
        case .leaveGroup: return hasMembers ? .classicMembers : nil
        case .offsetCommit, .offsetFetch: return hasMembers ? .classicMembers : admin
        case .describeGroups, .consumerGroupDescribe, .deleteGroups, .offsetDelete, .listOffsets: return admin
        default: return nil
        }
    }

    /// The name under which a commit keeps its order. All requests of classic members share one.
    private func group(of request: Request) -> String {
        guard client == .librdkafkaAdmin, request.apiKey == .offsetCommit else { return "" }
        do throws(ProtocolError) {
            return try WireReader.open(request.body) { reader throws(ProtocolError) in try reader.string(request.version >= 8) }
        } catch {
            // The handler meets the same error, and closes the connection.
            return ""
        }
    }

    private func forward(_ request: Request) -> Bool {
        let group = self.group(of: request)
        let relaysAll = client == .classicMembers && forwarder.relaysMembers && !commits.hasLocalCommit(of: group, beside: request)
        if let session, relaysAll || commits.mustForward(request, of: group), forwarder.forwardByRule(request, in: session) {
            if request.apiKey == .offsetCommit { commits.noteForwarded(request, of: group) }
            return true
        }
        if request.apiKey == .offsetCommit { commits.noteLocal(request, of: group, at: forwarder.runtime.now) }
        return false
    }

    /// Call with the result that this node's coordinator has for a group of the request.
    /// - Returns: true if the whole request is forwarded instead, and its handler must not respond.
    func takesOver<Value>(_ request: Request, of shard: RaftGroupID, after result: Result<Value, CoordinatorError>) -> Bool {
        guard case .failure(let error) = result else {
            hasServed = true
            return false
        }
        let mayRepeat =
            client == .classicMembers ? memberMayRepeat(request, after: error) : adminMayRepeat(request, of: shard, after: error)
        // The next commit may be on its way already.
        if !mayRepeat, request.apiKey == .offsetCommit { hasFailedCommit = true }
        return mayRepeat && takesOver(request)
    }

    /// Call when a request that may be repeated has missed a leader.
    /// - Returns: true if the whole request is forwarded instead, and its handler must not respond.
    func takesOver(_ request: Request) -> Bool {
        guard request.connection.isOpen, forwarder.cluster.expects(.forwarding) else { return false }
        let session = session ?? ForwardingSession(request.connection, forwarder: forwarder)
        session.survivesPauses = client == .librdkafkaAdmin
        guard session.survivesPauses || !session.wasPaused else { return false }
        self.session = session
        // Other groups of the request may miss their coordinators too.
        request.context.relay = nil
        guard forwarder.takeOver(request, in: session) else { return false }
        if request.apiKey == .offsetCommit { commits.noteForwarded(request, of: group(of: request)) }
        return true
    }

    private func memberMayRepeat(_ request: Request, after error: CoordinatorError) -> Bool {
        guard hasServed, forwarder.relaysMembers else { return false }
        switch error {
        // Without a known leader, the request has already waited for an election.
        case .notCoordinator(let leader): if leader == nil { return false }
        case .outcomeUnknown: if request.apiKey == .offsetCommit { return false }
        case .overloaded, .stopping: return false
        }
        return switch request.apiKey {
        case .joinGroup, .syncGroup, .heartbeat: true
        case .offsetCommit: commits.isLatest(request, of: group(of: request))
        // Later versions have a result for each of several groups.
        case .offsetFetch: request.version < 8
        default: false
        }
    }

    private func adminMayRepeat(_ request: Request, of shard: RaftGroupID, after error: CoordinatorError) -> Bool {
        switch error {
        case .notCoordinator(let leader): if leader == nil, forwarder.server(of: .shard(shard)) == nil { return false }
        case .outcomeUnknown, .stopping: if request.apiKey == .deleteGroups || request.apiKey == .offsetDelete { return false }
        case .overloaded: return false
        }
        guard request.apiKey == .offsetCommit else { return true }
        guard let arrival = commits.arrival(ofOnlyCommit: request, of: group(of: request)) else { return false }
        // A consumer hangs up before it turns to another coordinator. A member shows itself only with its first request.
        guard !hasFailedCommit, request.connection.isAwaited, request.groupSession.members.isEmpty else { return false }
        // The commit may have waited unread through a pause, and the hang-up may arrive only after it.
        let now = forwarder.runtime.environment.clock.now
        return now - arrival < PauseWatch.longPause
            && !forwarder.pauses.wasPausedLong(since: request.connection.establishedAt, at: now)
    }

    func connectionClosed(_ reason: CloseReason) { session.take()?.connectionClosed(reason) }
}
