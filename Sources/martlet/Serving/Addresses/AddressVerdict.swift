import Environment
import Node
import PeerCalls

/// What another node has found where this one tells clients to connect.
struct AddressVerdict: Equatable {
    /// Whether clients can reach this node at all. With several listeners one will do: the others may be for clients elsewhere, as where containers
    /// and their host dial different addresses.
    let isReached: Bool
    /// For the log; nil: all is well.
    let note: String?

    /// - Parameter troubles: for each address that was tried, which are the first; "" if it leads here. Nil for an answer that is none.
    init?(_ addresses: [ClientAddress], _ troubles: [String], by peer: NodeID) {
        guard !troubles.isEmpty, troubles.count <= addresses.count else { return nil }
        let found = zip(addresses, troubles).filter { !$1.isEmpty }.map { "\($1) (listener \($0.endpoint.listener))" }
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
                + "set advertised to an address that they can reach (docs/deploy.md, Addresses)"
        }
    }
}
