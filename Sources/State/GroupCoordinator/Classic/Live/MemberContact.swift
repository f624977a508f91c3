import Environment

/// Tells a JoinGroup that a failover has caused from one that asks for a rebalance.
///
/// Sarama, kafka-go, KafkaJS and ruby-kafka rejoin when they lose their coordinator, before they send another heartbeat. Commits do not
/// count as contact, because Sarama commits between the two.
struct MemberContact {
    private enum Path {
        /// The member has yet to reach this node, which took over from another coordinator.
        case formerCoordinator
        /// Another node forwards the member's requests over this connection. That node may fail too.
        case forwarded(ConnectionID)
        case direct
    }

    private var path = Path.direct
    /// The member leads the group and has rejoined the current generation, so its SyncGroup has an assignment to compare.
    var isReassigning = false

    /// False from a failover until the member's next JoinGroup, SyncGroup or Heartbeat request.
    var hasFoundCoordinator: Bool { if case .formerCoordinator = path { false } else { true } }

    mutating func noteCoordinatorChange() { path = .formerCoordinator }

    /// Notes a JoinGroup, SyncGroup or Heartbeat request.
    mutating func noteRequest(from client: GroupClient) { path = client.isForwarded ? .forwarded(client.connection) : .direct }

    /// Whether the member may have lost its coordinator just before this request. Libraries with held heartbeats do not rejoin then.
    func wasInterrupted(before client: GroupClient) -> Bool {
        guard !client.traits.contains(.toleratesHeldHeartbeats) else { return false }
        return switch path {
        case .formerCoordinator: true
        case .forwarded(let connection): connection != client.connection
        case .direct: false
        }
    }
}
