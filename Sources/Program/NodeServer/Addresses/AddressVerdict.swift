import Environment
import Node
import PeerCalls

/// What another node found when it probed this node's advertised addresses.
struct AddressVerdict: Equatable {
    /// Whether clients can reach this node at all. One working listener is enough, because the others may be meant for clients elsewhere:
    /// containers and their host use different addresses.
    let isReached: Bool
    /// Whether each probed listener works, by name.
    let listeners: [String: Bool]
    /// The message to log; nil if all addresses work.
    let note: String?

    /// Nil if the response is malformed.
    /// - Parameter troubles: the problem at each probed address, or "" if it leads to this node. The peer may probe only the first few.
    init?(_ addresses: [ClientAddress], _ troubles: [String], by peer: NodeID) {
        guard !troubles.isEmpty, troubles.count <= addresses.count else { return nil }
        let found = zip(addresses, troubles).filter { !$1.isEmpty }.map { "\($1) (listener \($0.endpoint.listener))" }
        listeners = Dictionary(zip(addresses, troubles).map { ($0.endpoint.listener, $1.isEmpty) }) { first, _ in first }
        isReached = found.count < troubles.count
        if found.isEmpty {
            note = nil
        } else if isReached {
            note =
                "node \(peer) cannot reach this node at some of its advertised addresses: \(found.joined(separator: ", ")); "
                + "ignore this if they are meant for other networks"
        } else {
            note =
                "clients on other machines cannot reach this node, as node \(peer) has found: \(found.joined(separator: ", ")); "
                + "set advertised to an address that they can reach (docs/operate/addresses.md) [advertised_wrongly]"
        }
    }
}
