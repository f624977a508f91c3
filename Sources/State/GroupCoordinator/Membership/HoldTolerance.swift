import Coordination
import Environment

/// Whether a member waits for the response to a held heartbeat.
///
/// A client does not report its request timeout, so the coordinator learns of a short one only when the client hangs up. A connection that
/// breaks looks the same. That member then learns of changes at its next heartbeat, as it would with Kafka.
struct HoldTolerance {
    private enum State: Equatable {
        case idle
        /// The member's last request on this connection was a held heartbeat. If the hold is over, the response may have come too late.
        case held(ConnectionID)
        case abandoned
    }

    private var state: State

    init(hasHungUp: Bool = false) { state = hasHungUp ? .abandoned : .idle }

    /// False once the member has hung up on a held heartbeat.
    var allowsHold: Bool { state != .abandoned }

    mutating func noteHold(on connection: ConnectionID) { if allowsHold { state = .held(connection) } }

    /// - Parameter replacesHold: the request takes the place of a heartbeat that is still held. On another connection, that means that the
    ///   member has hung up: the news of a close can arrive late, or never. A commit proves nothing, because a producer may have sent it.
    mutating func noteRequest(from client: GroupClient, replacesHold: Bool) {
        if client.hasRepeatedHeartbeat { state = .abandoned }
        guard case .held(let holding) = state else { return }
        if holding == client.connection {
            state = .idle
        } else if replacesHold {
            state = .abandoned
        }
    }

    /// Adopts what an earlier coordinator has logged about the member, or logs what this one has seen. Call it for each heartbeat.
    mutating func replicate(for member: String, of group: String, in shard: GroupShardState, _ decision: inout GroupDecision) {
        if shard.image.impatient.contains(member, of: group) {
            state = .abandoned
        } else if !allowsHold, shard.membership(of: group)?.hasMember(member) == true {
            shard.log(.holdAbandoned(member: member), of: group, in: &decision)
        }
    }

    /// The client has closed a connection that the member used.
    mutating func noteClose(of connection: ConnectionID) { if state == .held(connection) { state = .abandoned } }
}
