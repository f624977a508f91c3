package import Environment
package import PeerCalls
import Synchronization

/// Has other nodes probe the addresses that this node advertises, and probes theirs in return. Any thread.
package final class AddressProbes: Sendable {
    /// Connects to a node's addresses as a client would. `done` gets a problem for each address, or "" if the address works.
    package typealias Prober =
        @Sendable (
            _ addresses: [ClientAddress], _ node: NodeID, _ done: @escaping @Sendable ([String]) -> Void
        ) -> Void

    private struct State {
        var prober: Prober?
        /// The nodes whose addresses are being probed. Each gets one probe at a time.
        var requesters: Set<NodeID> = []
    }

    /// The addresses that are probed for one request. Further addresses are ignored.
    static let addressesMax = 8

    private let client: any PeerClient
    private let state = Mutex(State())

    init(_ client: any PeerClient) { self.client = client }

    /// Other nodes get no response until there is a prober.
    package func setProber(_ prober: @escaping Prober) { state.withLock { $0.prober = prober } }

    /// Has another node probe addresses of this node.
    ///
    /// - Parameter done: see ``Prober``. It is never called if the node does not respond, or does not know the call.
    /// - Returns: cancels the call.
    package func ask(
        _ peer: NodeID, toTry addresses: [ClientAddress], _ done: @escaping @Sendable ([String]) -> Void
    ) -> @Sendable () -> Void {
        client.send(ProbeAddressesCall(addresses: Array(addresses.prefix(Self.addressesMax))), to: peer) { problems in
            if let problems { done(problems) }
        }
    }

    /// Probes the addresses of another node.
    func probe(_ addresses: [ClientAddress], for peer: NodeID, respond: @escaping @Sendable ([String]) -> Void) {
        let prober = state.withLock { state in state.prober.flatMap { state.requesters.insert(peer).inserted ? $0 : nil } }
        prober?(Array(addresses.prefix(Self.addressesMax)), peer) { [self] problems in
            state.withLock { _ = $0.requesters.remove(peer) }
            respond(problems)
        }
    }
}
