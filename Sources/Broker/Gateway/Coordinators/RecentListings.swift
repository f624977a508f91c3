import Environment
import KafkaProtocol
import Replication
import Synchronization

/// When each connection last listed this node's groups or transactions. It shows whether a client came before a shard did. Any thread.
final class RecentListings: Sendable {
    private struct Key: Hashable {
        var api: ApiKey
        var connection: ConnectionID
    }

    /// Beyond this all are forgotten, and any client may have been among them.
    static let countMax = 1024
    /// How long before a move a listing may have begun that still waits for the former leader.
    private static let leadMax = LeaderTable.electionMax * 2

    private let state = Mutex<(latest: [Key: (clientID: String, at: Instant)], forgottenAt: Instant?)>(([:], nil))

    func note(_ api: ApiKey, from clientID: String, on connection: ConnectionID, at now: Instant) {
        state.withLock { state in
            if state.latest.count >= Self.countMax { state = ([:], now) }
            state.latest[Key(api: api, connection: connection)] = (clientID, now)
        }
    }

    /// Whether the last response to a client with this id may lack a shard that came to this node at `move`.
    func mayPrecede(_ move: Instant, _ api: ApiKey, from clientID: String) -> Bool {
        let (latest, forgottenAt) = state.withLock { $0 }
        if let forgottenAt, move <= forgottenAt + Self.leadMax { return true }
        return latest.contains { key, listing in
            key.api == api && listing.clientID == clientID && (listing.at...listing.at + Self.leadMax).contains(move)
        }
    }
}
