import ClusterMetadata
import Environment
import KafkaClient

// Several nodes behind one address: right on a single-address listener, and a fault on any other.

extension Diagnosis {
    /// Finds nodes that advertise the same address on an ordinary listener. The metadata alone shows this, whichever nodes a load balancer
    /// has picked for the doctor's connections.
    /// - Returns: the nodes whose address needs no further finding.
    mutating func judgeSharedAddresses(_ view: ClusterView) -> Set<Int32> {
        var explained: Set<Int32> = []
        for broker in view.brokers where !explained.contains(broker.id) {
            let ids = view.brokers.filter { $0.address == broker.address }.map(\.id).sorted()
            guard ids.count > 1 else { continue }
            explained.formUnion(ids)
            add(
                .sharedAddress, address: broker.address,
                "nodes \(ids.map { "\($0)" }.joined(separator: ", ")) advertise the same address, \(broker.address), on an ordinary listener: "
                    + "requests fail whenever they reach a node that does not lead their partition or group",
                "behind one load balancer or port, use single-address mode: add the listener to "
                    + "\(BrokerConfigs.singleAddressListeners.name) on every node. Otherwise set `advertised` on each node to its own address"
            )
        }
        return explained
    }

    /// Lists the nodes that responded at a single-address listener's address, and explains the first connection to it that failed.
    /// - Returns: what each of those nodes reported.
    mutating func judgeSingleAddress(_ address: BrokerAddress, _ survey: ClusterSurvey, _ facts: DoctorFacts) -> [Int32: NodeAccount] {
        let advice = "the address must lead to this cluster's nodes only: check `advertised`, and the load balancer's servers and checks"
        if let trouble = facts.singleAddressVisits.lazy.compactMap({ Self.trouble($0, at: address, facts.now) }).first {
            add(
                trouble.0, address: address, "at the advertised address of the single-address listener: \(trouble.what)",
                "\(trouble.advice); \(advice)")
        }
        let responses = facts.singleAddressVisits.compactMap(\.answer?.account)
        if let other = responses.compactMap({ survey.otherCluster(of: $0) }).first {
            add(.otherCluster, address: address, "the advertised address \(address) leads to a node of cluster \(other)", advice)
        } else if address.isLocal, !responses.isEmpty, !facts.bootstrapServers.contains(where: { $0.address.isLocal }) {
            add(
                .advertisedLocally, address: address, "the cluster advertises \(address): only clients on that machine can connect",
                "set `advertised` on every node to the load balancer's address")
        }
        var accounts: [Int32: NodeAccount] = [:]
        // A client without Describe on the cluster learns only of the listener's one broker.
        for id in survey.nodeIDs.isEmpty ? [NodeID.singleAddress.rawValue] : survey.nodeIDs {
            let account = responses.first { ($0.node ?? NodeID.singleAddress.rawValue) == id && survey.otherCluster(of: $0) == nil }
            accounts[id] = account
            nodes.append(
                Node(
                    id: id, address: "\(address)", answersInMs: account?.tookMs,
                    certificateEndsOn: account?.certificates.map(\.end).min()?.day))
        }
        return accounts
    }
}
