import ClusterTools
import Environment
import Foundation
import KafkaClient
import NIOPosix
import Node
import PeerCalls
import TransportSecurity

/// Probes other nodes' advertised addresses, as a client on this machine would.
struct AddressVisitor: Sendable {
    /// This node's id.
    let own: NodeID
    let clusterID: @Sendable () -> String
    /// Presented to listeners that require a client certificate.
    let certificate: TLSFiles?

    /// The timeout for connecting, and again for a response.
    private static let patience: Duration = .seconds(2)

    /// Probes the addresses one after the other, on a dedicated thread.
    /// - Returns: for each address, why clients cannot reach the node there; "" if they can.
    func troubles(at addresses: [ClientAddress], of node: NodeID) async throws -> [String] {
        let tls = try TLSDialler.trustingAnybody(as: certificate)
        let loops = MultiThreadedEventLoopGroup(numberOfThreads: 1)
        var troubles: [String] = []
        for address in addresses {
            var options = ClientOptions()
            options.connectTimeout = Self.patience
            options.requestTimeout = Self.patience
            if address.speaksTLS { options.tls = tls }
            let place = BrokerAddress(host: address.endpoint.host, port: Int(address.endpoint.port))
            let visit = await Examination(addresses: [], options: options, loops: loops).visit(place, expecting: nil)
            let now = WallTime(milliseconds: Int64(Date().timeIntervalSince1970 * 1000))
            troubles.append(Self.trouble(visit, at: place, of: node, own: own, clusterID: clusterID(), now) ?? "")
        }
        try await loops.shutdownGracefully()
        return troubles
    }

    /// The problem with an address that should lead to `node`; nil if there is none. A response alone is not enough, because 127.0.0.1
    /// leads every node to itself.
    static func trouble(
        _ visit: Visit, at address: BrokerAddress, of node: NodeID, own: NodeID, clusterID: String, _ now: WallTime
    ) -> String? {
        switch visit {
        case .answered(let response):
            let account = response.account
            guard account.clusterID == clusterID, let found = account.node else { return "\(address) leads to another cluster" }
            if found == node.rawValue { return nil }
            return "\(address) leads to node \(found)\(found == own.rawValue ? " itself" : "")"
        // A TLS listener is there, but this node may lack the certificate that it requires.
        case .failed(.tls): return nil
        default: return Diagnosis.trouble(visit, at: address, now)?.what
        }
    }
}
