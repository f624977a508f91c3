import ClusterMetadata
import Environment
import Node
import Testing

/// Node 2 of three. The original's addresses have the ports 1 to 3, and new ones have 11 to 13.
struct FormerAddressesTests {
    private static func addresses(_ ports: [UInt16]) -> [NodeID: Endpoint] {
        Dictionary(uniqueKeysWithValues: ports.map { (NodeID(Int32($0 % 10)), Endpoint(listener: Endpoint.peers, host: "::1", port: $0)) })
    }

    private static func node(at port: UInt16, peers: [UInt16], text: String = "") -> FormerAddresses {
        FormerAddresses(node: NodeID(2), own: addresses([port]).values.first, configured: addresses(peers), text: text)
    }

    private static func dialled(by node: inout FormerAddresses, after registered: [UInt16]) -> [UInt16] {
        node.review(addresses(registered)).values.map(\.port).sorted()
    }

    @Test(arguments: [2, 12] as [UInt16]) func aNodeWithAPeerAtItsRegisteredAddressDialsAll(port: UInt16) {
        var node = Self.node(at: port, peers: [1])
        #expect(Self.dialled(by: &node, after: [1, 2, 3]) == [1, 3] && node.text.isEmpty)
    }

    @Test(arguments: [[], [11], [11, 13]] as [[UInt16]]) func aCopyNeverDialsTheOriginalEvenAfterARestart(peers: [UInt16]) {
        let history: [[UInt16]] = [[1], [1, 2], [1, 2, 3], [11, 2, 3], [11, 12, 3]]
        var node = Self.node(at: 12, peers: peers)
        for registered in history { #expect(Self.dialled(by: &node, after: registered).allSatisfy { $0 > 10 }) }
        for checkpoint in history.indices {
            var restarted = Self.node(at: 12, peers: peers, text: node.text)
            for registered in history[checkpoint...] { #expect(Self.dialled(by: &restarted, after: registered).allSatisfy { $0 > 10 }) }
            #expect(Self.dialled(by: &restarted, after: [11, 12, 13]).contains(13))
        }
    }

    @Test(arguments: [2, 12] as [UInt16]) func aRunningNodeInThePeersEndsTheDistrust(registered: UInt16) {
        var node = Self.node(at: 12, peers: [])
        #expect(Self.dialled(by: &node, after: [1, 2, 3]) == [])
        var restarted = Self.node(at: 12, peers: [3], text: node.text)
        #expect(Self.dialled(by: &restarted, after: [1, registered, 3]) == [1, 3] && restarted.text.isEmpty)
    }
}
