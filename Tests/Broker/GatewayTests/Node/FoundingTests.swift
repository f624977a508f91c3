import Environment
import Node
import PeerProtocol
import Testing

struct FoundingTests {
    private static func voter(_ node: Int32) -> VoterID { VoterID(node: NodeID(node), directory: 1) }

    @Test(arguments: [false, true]) func emptySeedNodesWaitForAnExpectedNodeOutsideThePeers(hasData: Bool) {
        let seeds: [VoterID] = [1, 2, 3].map(Self.voter)
        var founding = Founding(own: seeds[0], peers: [NodeID(2), NodeID(3)], nodeCount: 4, joinsOnly: false)
        for seed in seeds.dropFirst() { founding.heard(PeerIntroduction(voter: seed)) }
        #expect(founding.newCluster(isRequested: true) == nil)
        founding.heard(PeerIntroduction(voter: Self.voter(4), cluster: hasData ? 9 : 0, founders: hasData ? seeds : []))
        #expect(founding.existingCluster == (hasData ? ClusterIdentity(number: 9, founders: seeds) : nil))
        #expect(founding.newCluster(isRequested: true)?.founders == (hasData ? nil : seeds))
    }

    /// The view of one of three empty nodes that have all connected.
    private static func connected(_ own: Int32, joinsOnly: Bool) -> Founding {
        let others: [Int32] = [1, 2, 3].filter { $0 != own }
        var founding = Founding(own: voter(own), peers: others.map { NodeID($0) }, nodeCount: 1, joinsOnly: joinsOnly)
        for other in others { founding.heard(PeerIntroduction(voter: voter(other))) }
        return founding
    }

    @Test(arguments: [1, 2, 3] as [Int32], [false, true])
    func withoutARequestOnlyTheLowestNodeBootstrapsAndOnlyIfItMay(own: Int32, joinsOnly: Bool) {
        #expect((Self.connected(own, joinsOnly: joinsOnly).newCluster(isRequested: false) != nil) == (own == 1 && !joinsOnly))
    }

    @Test func requestsToAllNodesAtOnceGiveOneCluster() {
        let clusters = Set(([1, 2, 3] as [Int32]).map { Self.connected($0, joinsOnly: true).newCluster(isRequested: true) })
        #expect(clusters == [ClusterIdentity(bootstrappedBy: [1, 2, 3].map(Self.voter))])
    }

    @Test func aRequestWaitsForAPeerThatHasDisconnected() {
        var founding = Self.connected(2, joinsOnly: true)
        founding.lost(NodeID(3))
        #expect(founding.newCluster(isRequested: true) == nil && founding.missing == [NodeID(3)])
    }

    @Test func oneNewDiskGivesAnotherCluster() {
        let founders: [VoterID] = [1, 2, 3].map(Self.voter)
        let others = founders.indices.map { index in
            founders.enumerated().map { $0 == index ? VoterID(node: $1.node, directory: 2) : $1 }
        }
        #expect(Set((others + [founders]).map { ClusterIdentity(bootstrappedBy: $0).number }).count == 4)
    }

    @Test func onlyAFounderReportsThatItHasBootstrapped() {
        let cluster = ClusterIdentity(bootstrappedBy: [1, 2].map(Self.voter))
        let voters = [Self.voter(1), Self.voter(3), VoterID(node: NodeID(1), directory: 2)]
        let statuses = voters.map { InitStatus(of: $0, in: cluster) }
        #expect(statuses.map(\.state) == [.bootstrapped, .refused, .refused])
        #expect(statuses.map { InitStatus(text: $0.text + "\n") } == statuses)
        #expect(["", "waiting", "/init: there is no such page"].allSatisfy { InitStatus(text: $0) == nil })
    }
}
