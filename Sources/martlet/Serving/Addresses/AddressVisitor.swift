import Environment
import Foundation
import KafkaClient
import Node
import NIOPosix
import PeerCalls
import TransportSecurity

/// Tries the addresses that other nodes tell clients, as a client on this machine would.
struct AddressVisitor: Sendable {
    /// Who tries.
    let own: NodeID
    let clusterID: @Sendable () -> String
    /// Shown to listeners that ask for a certificate.
    let certificate: TLSFiles?

    /// How long a connection may take to come about, and then an answer.
    private static let patience: Duration = .seconds(2)

    /// One address after the other, on a thread that is there only for this.
    /// - Returns: for each what keeps clients from that node there; "" if nothing does.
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

    /// What a visit says of an address that is to lead to `node`; nil: nothing bad. It is not enough that somebody answers: 127.0.0.1 leads every node to
    /// itself.
    static func trouble(
        _ visit: Visit, at address: BrokerAddress, of node: NodeID, own: NodeID, clusterID: String, _ now: WallTime
    ) -> String? {
        switch visit {
        case .answered(let answer):
            let account = answer.account
            guard account.clusterID == clusterID, let found = account.node else { return "\(address) leads to another cluster" }
            if found == node.rawValue { return nil }
            return "\(address) leads to node \(found)\(found == own.rawValue ? " itself" : "")"
        // Somebody speaks TLS there and wants to know more of us than there is to know.
        case .failed(.tls): return nil
        default: return Diagnosis.trouble(visit, at: address, now)?.what
        }
    }
}
