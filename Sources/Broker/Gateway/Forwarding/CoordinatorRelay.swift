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
    /// The latest OffsetCommit of classic members that was left to this node's own handler. No forwarded commit may overtake it.
    private var localCommit: ResponseSlot?
    /// The latest forwarded change of offsets. Later requests must not overtake it.
    private var forwardedChange: ResponseSlot?
    private var changes = CommitOrder()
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

    private static func changesOffsets(_ request: Request) -> Bool {
        request.apiKey == .offsetCommit || request.apiKey == .offsetDelete || request.apiKey == .deleteGroups
    }

    private func forward(_ request: Request) -> Bool {
        // These keep their order only within a group, whose name the handler decodes.
        if client == .librdkafkaAdmin, Self.changesOffsets(request) { return false }
        let relaysAll = client == .classicMembers && forwarder.relaysMembers && !request.isBeside(localCommit)
        if let session, relaysAll || request.isBeside(forwardedChange), forwarder.forwardByRule(request, in: session) {
            if request.apiKey == .offsetCommit { forwardedChange = request.slot }
            return true
        }
        if request.apiKey == .offsetCommit { localCommit = request.slot }
        return false
    }

    /// Serves one group of a request on this node, or forwards the whole request.
    /// - Parameters:
    ///   - ask: passes the operation to this node's coordinator.
    ///   - done: is not called if the request is forwarded.
    func serve<Value>(
        _ request: Request, of group: String, in shard: RaftGroupID, ask: (@escaping Reply<Value>) -> Void, done: @escaping Reply<Value>
    ) {
        if client == .librdkafkaAdmin, Self.changesOffsets(request) { return change(request, of: group, in: shard, ask: ask, done: done) }
        ask { [self] result in
            // Another group of the request may have had it forwarded.
            guard request.context.relay != nil else { return done(result) }
            guard case .failure(let error) = result else {
                hasServed = true
                return done(result)
            }
            let mayRepeat = client == .classicMembers ? memberMayRepeat(request, after: error) : adminMayRepeat(in: shard, after: error)
            if !mayRepeat || !takesOver(request) { done(result) }
        }
    }

    private func change<Value>(
        _ request: Request, of group: String, in shard: RaftGroupID, ask: (@escaping Reply<Value>) -> Void, done: @escaping Reply<Value>
    ) {
        let arrival = forwarder.runtime.now
        if changes.mustWait(request, of: group) {
            let fail: () -> Void = { done(.failure(.notCoordinator(leader: nil))) }
            changes.hold(CommitOrder.Change(request: request, arrival: arrival, fail: fail), of: group)
            return releaseChanges(of: group)
        }
        changes.noteBegun(request, of: group)
        ask { [self] result in
            switch result {
            case .success:
                changes.noteEnded(request, of: group, isServed: true)
                done(result)
            case .failure(let error):
                changes.noteEnded(request, of: group, isServed: false)
                let missed = CommitOrder.Change(request: request, arrival: arrival, fail: { done(result) })
                if adminMayRepeat(in: shard, after: error) { changes.hold(missed, of: group) } else { reject(missed) }
            }
            releaseChanges(of: group)
        }
    }

    private func releaseChanges(of group: String) {
        while let next = changes.takeNext(of: group) {
            if !next.isOvertaken, mayForward(next.change), takesOver(next.change.request) {
                changes.noteForwarded(next.change.request, of: group)
            } else {
                reject(next.change)
            }
        }
    }

    private func reject(_ change: CommitOrder.Change) {
        if change.request.apiKey == .offsetCommit { hasFailedCommit = true }
        change.fail()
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
        if localCommit == request.slot { localCommit = nil }
        if Self.changesOffsets(request) { forwardedChange = max(forwardedChange ?? request.slot, request.slot) }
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
        case .offsetCommit: request.slot == localCommit
        // Later versions have a result for each of several groups.
        case .offsetFetch: request.version < 8
        default: false
        }
    }

    /// A deletion is repeated after an unknown outcome too, as Java's admin client repeats it. A node that wakes from a pause proposes
    /// changes until it learns of the election.
    private func adminMayRepeat(in shard: RaftGroupID, after error: CoordinatorError) -> Bool {
        switch error {
        case .notCoordinator(let leader): leader != nil || forwarder.server(of: .shard(shard)) != nil
        case .outcomeUnknown, .stopping: true
        case .overloaded: false
        }
    }

    private func mayForward(_ change: CommitOrder.Change) -> Bool {
        let request = change.request
        // Another group of a DeleteGroups request may have had it forwarded.
        guard request.apiKey == .offsetCommit else { return request.context.relay != nil }
        // A consumer hangs up before it turns to another coordinator. A member shows itself only with its first request.
        guard !hasFailedCommit, request.connection.isAwaited, request.groupSession.members.isEmpty else { return false }
        // The commit may have waited unread through a pause, and the hang-up may arrive only after it.
        let now = forwarder.runtime.environment.clock.now
        return now - change.arrival < PauseWatch.longPause
            && !forwarder.pauses.wasPausedLong(since: request.connection.establishedAt, at: now)
    }

    func connectionClosed(_ reason: CloseReason) { session.take()?.connectionClosed(reason) }
}
