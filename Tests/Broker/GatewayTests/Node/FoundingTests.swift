import Environment
import Node
import PeerProtocol
import Testing

struct FoundingTests {
    private static func voter(_ node: Int32) -> VoterID { VoterID(node: NodeID(node), directory: 1) }

    @Test(arguments: [false, true]) func emptySeedNodesWaitForAnExpectedNodeOutsideThePeers(hasData: Bool) {
        let seeds: [VoterID] = [1, 2, 3].map(Self.voter)
        var founding = Founding(own: seeds[0], peers: [NodeID(2), NodeID(3)], nodeCount: 4)
        for seed in seeds.dropFirst() { founding.heard(PeerIntroduction(voter: seed)) }
        #expect(founding.outcome(number: 7) == nil)
        founding.heard(PeerIntroduction(voter: Self.voter(4), cluster: hasData ? 9 : 0, founders: hasData ? seeds : []))
        #expect(founding.outcome(number: 7) == ClusterIdentity(number: hasData ? 9 : 7, founders: seeds))
    }
}
