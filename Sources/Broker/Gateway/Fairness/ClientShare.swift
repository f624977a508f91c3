import KafkaProtocol
import Synchronization

/// The client that is charged for a connection's memory and work. The client id is not used, because a client chooses it freely.
enum ClientKey: Hashable, Sendable {
    /// All connections of SASL listeners that have not authenticated yet.
    case unauthenticated
    /// The anonymous connections from one address.
    case address(String)
    /// The connections of one principal.
    case principal(Name)
}

/// What one client holds of the ``NodeBudget``, on all its connections. Any thread.
final class ClientShare: Sendable {
    let key: ClientKey
    /// Shares are numbered in the order of their creation.
    let number: Int
    /// Bytes of its in-flight requests.
    let bytes = Atomic<Int>(0)

    init(key: ClientKey, number: Int) {
        self.key = key
        self.number = number
    }
}
