import ClusterMetadata
import ClusterTools
import Environment
import Foundation
import Gateway
import KafkaClient
import KafkaProtocol
import NIOPosix
import Node
import PeerCalls
import TransportSecurity

/// Probes other nodes' advertised addresses, as a client on this machine would.
struct AddressVisitor: Sendable {
    /// Where an address leads.
    enum Arrival {
        case node(NodeID)
        /// A single-address listener of this cluster, on any node.
        case singleAddress
        case otherCluster
        case failure(Visit)
    }

    /// This node's id.
    let own: NodeID
    let metadata: @Sendable () -> MetadataImage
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
            let arrival = await follow(place, expecting: node, options, loops)
            let now = WallTime(milliseconds: Int64(Date().timeIntervalSince1970 * 1000))
            troubles.append(Self.trouble(arrival, at: place, of: node, own: own, now) ?? "")
        }
        try await loops.shutdownGracefully()
        return troubles
    }

    /// Names one broker after another in ApiVersions, until the listener accepts. That needs neither a password nor an ACL.
    private func follow(
        _ address: BrokerAddress, expecting node: NodeID, _ options: ClientOptions, _ loops: MultiThreadedEventLoopGroup
    ) async -> Arrival {
        let image = metadata()
        let shared = ClusterState.singleAddressIDs.first { image.nodes[$0] == nil }
        let others = image.nodes.keys.filter { $0 != node && $0 != own }.sorted()
        let examination = Examination(addresses: [], options: options, loops: loops)
        for broker in [node, shared, own].compactMap(\.self) + others {
            var expecting = options
            expecting.expectedBroker = ("\(image.clusterID)", broker.rawValue)
            do throws(KafkaClientError) {
                let connection = try await KafkaConnection.connect(to: address, on: loops, options: expecting)
                connection.close()
                // A server without v5 accepts any name.
                guard connection.versions[.apiVersions]?.contains(5) == true else {
                    return Self.arrival(after: await examination.visit(address, expecting: nil), clusterID: "\(image.clusterID)")
                }
                return broker == shared ? .singleAddress : .node(broker)
            } catch {
                if error.code == .rebootstrapRequired { continue }
                return .failure(await examination.explain(error, connectingTo: address))
            }
        }
        return .otherCluster
    }

    static func arrival(after visit: Visit, clusterID: String) -> Arrival {
        guard case .answered(let response) = visit else { return .failure(visit) }
        guard response.account.clusterID == clusterID, let found = response.account.node else { return .otherCluster }
        return .node(NodeID(found))
    }

    /// The problem with an address that should lead to `node`; nil if there is none. A response alone is not enough, because 127.0.0.1
    /// leads every node to itself.
    static func trouble(_ arrival: Arrival, at address: BrokerAddress, of node: NodeID, own: NodeID, _ now: WallTime) -> String? {
        switch arrival {
        case .node(node), .singleAddress: return nil
        case .node(let found): return "\(address) leads to node \(found)\(found == own ? " itself" : "")"
        case .otherCluster: return "\(address) leads to another cluster"
        // A TLS listener is there, but this node may lack the certificate that it requires.
        case .failure(.failed(.tls)): return nil
        case .failure(let visit): return Diagnosis.trouble(visit, at: address, now)?.what
        }
    }
}
