import Testing

@testable import Coordination

struct OwnedBytesTests {
    @Test func theNextLargestUserCountsWhenTheLargestShrinks() {
        var (node, shard) = (OwnedBytes(), OwnedBytes())
        node.add(90, to: "b")
        node.add(95, to: "a")
        shard.add(95, to: "a")
        #expect(node.largest == 95)
        node.subtract(shard)
        #expect(node.largest == 90)
    }
}
