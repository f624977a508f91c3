import ClusterMetadata
import Environment
import KafkaClient
import Node
import PeerCalls
import Testing
import TransportSecurity

@testable import ClusterTools
@testable import NodeServer

/// Whether clients reach a node where it tells them to connect, as another node finds it.
struct AddressTests {
    private let now = WallTime(milliseconds: 1_800_000_000_000)

    /// What node 2 says of an address of node 1.
    private func trouble(reaching arrival: AddressVisitor.Arrival, at host: String = "n1") -> String? {
        AddressVisitor.trouble(arrival, at: BrokerAddress(host: host, port: 9092), of: NodeID(1), own: NodeID(2), now)
    }

    private func trouble(_ visit: Visit) -> String? { trouble(reaching: .failure(visit)) }

    @Test func anOlderServerIsIdentifiedByItsOwnAccount() {
        func found(_ node: Int32?, _ cluster: String) -> String? {
            var account = NodeAccount()
            account.node = node
            account.clusterID = cluster
            return trouble(reaching: AddressVisitor.arrival(after: .answered(Visit.Answer(account: account)), clusterID: "c"))
        }
        #expect(found(1, "c") == nil)
        #expect(found(3, "c") == "n1:9092 leads to node 3")
        #expect(found(1, "other") == "n1:9092 leads to another cluster")
        #expect(found(nil, "c") == "n1:9092 leads to another cluster")
    }

    @Test func aSingleAddressCountsOnlyWithoutADirectListener() {
        let addresses = ["SHARED", "DIRECT"].map { ClientAddress(Endpoint(listener: $0, host: "h", port: 9092), speaksTLS: false) }
        #expect(AddressCheck.probed(among: addresses, shared: ["SHARED"]).map(\.endpoint.listener) == ["DIRECT"])
        #expect(AddressCheck.probed(among: [addresses[0]], shared: ["SHARED"]).count == 1)
    }

    @Test func anAddressIsGoodOnlyIfItLeadsToTheNodeItself() {
        #expect(trouble(reaching: .node(NodeID(1))) == nil && trouble(reaching: .singleAddress) == nil)
        #expect(trouble(reaching: .node(NodeID(3))) == "n1:9092 leads to node 3")
        // The classic: loopback leads everybody home.
        #expect(trouble(reaching: .node(NodeID(2)), at: "127.0.0.1") == "127.0.0.1:9092 leads to node 2 itself")
        #expect(trouble(reaching: .otherCluster) == "n1:9092 leads to another cluster")
        #expect(trouble(.failed(.refused)) == "n1:9092 refuses connections")
        #expect(trouble(.failed(.unknownHost("n1")))?.contains("n1") == true)
        #expect(trouble(.mute("it is silent"))?.contains("does not respond as a Kafka listener") == true)
        // A listener that wants a certificate which the other node does not have.
        #expect(trouble(.failed(.tls(.certificateWanted))) == nil)
    }

    @Test func itIsAnErrorOnlyIfNoListenerIsReached() throws {
        let addresses = [("HOST", "127.0.0.1"), ("DOCKER", "martlet-1")].map {
            ClientAddress(Endpoint(listener: $0, host: $1, port: 9092), speaksTLS: false)
        }
        func verdict(_ troubles: [String]) -> AddressVerdict? { AddressVerdict(addresses, troubles, by: NodeID(2)) }

        let well = try #require(verdict(["", ""]))
        #expect(well.isReached && well.note == nil)
        let compose = try #require(verdict(["127.0.0.1:9092 leads to node 2 itself", ""]))
        #expect(compose.isReached && compose.note?.contains("leads to node 2 itself (listener HOST)") == true)
        #expect(compose.listeners == ["HOST": false, "DOCKER": true])
        let bad = try #require(verdict(["a refuses connections", "b does not respond at all"]))
        #expect(!bad.isReached)
        for words in ["node 2 has found", "a refuses connections (listener HOST)", "at all (listener DOCKER)", "set advertised"] {
            #expect(bad.note?.contains(words) == true)
        }
        // Of a node that cannot try, or does not understand.
        #expect(verdict([]) == nil)
        #expect(verdict(["", "", ""]) == nil)
    }
}
