import Environment
import KafkaMessages
import KafkaProtocol
import NIOCore
import Testing

@testable import GroupCoordinator

struct ExplanationTests {
    private func image() -> ClassicMembership {
        var image = ClassicMembership()
        image.generation = 2
        image.history = RebalanceCause.Kind.allCases.enumerated().map { index, kind in
            RebalanceFact(
                generation: Int32(index), begunAt: WallTime(milliseconds: 1000 + Int64(index)),
                causes: [RebalanceCause(kind, member: "m\(index)", clientID: "c", instanceID: "i", detail: "why", milliseconds: 7)],
                joinMilliseconds: 20, lastToJoin: "l", syncMilliseconds: index == 0 ? nil : 3, members: 4)
        }
        return image
    }

    @Test func anExplanationRoundTrips() throws {
        let image = image()
        var group = DescribeGroupsResponse.DescribedGroup()
        group.explain(by: image, awaited: nil)
        let sent = DescribeGroupsResponse.with { $0.groups = [group] }
        let bytes = try #require(try sent.encode(version: 6).joined())
        let read = try #require(try DescribeGroupsResponse.decode(bytes, version: 6).groups.first)
        #expect(read.generation == 2)
        #expect(read.rebalances.count == image.history.count)
        for (reported, fact) in zip(read.rebalances, image.history) {
            #expect(reported.generation == fact.generation && reported.begunAtMs == fact.begunAt.milliseconds)
            #expect(reported.joinMs == 20 && reported.lastToJoin == "l" && reported.members == 4)
            #expect(reported.syncMs == fact.syncMilliseconds ?? -1)
            let cause = try #require(reported.causes.first)
            #expect(cause.kind == Int8(fact.causes[0].kind.rawValue) && cause.memberId == fact.causes[0].member)
            #expect(cause.instanceId == "i" && cause.clientId == "c" && cause.detail == "why" && cause.ms == 7)
        }
    }

    @Test func aRebalanceUnderWayHasNoGenerationAndNamesThoseMissed() {
        var group = DescribeGroupsResponse.DescribedGroup()
        group.explain(by: image(), awaited: ["x"])
        #expect(group.rebalances.last?.generation == -1)
        #expect(group.rebalances.last?.waitsFor == ["x"])
        #expect(group.rebalances.dropLast().allSatisfy { $0.generation >= 0 && $0.waitsFor.isEmpty })
    }

    @Test func aClientThatRequestsNoExplanationGetsKafkasBytes() throws {
        let plain = DescribeGroupsResponse.with { $0.groups = [.with { $0.groupId = "g" }] }
        // Throttle time, one group: no error, no text, its name, three empty texts, no members, no operations, no tags; no tags.
        let expected: [UInt8] = [0, 0, 0, 0, 2, 0, 0, 0, 2, 0x67, 1, 1, 1, 1, 0x80, 0, 0, 0, 0, 0]
        #expect(try plain.encode(version: 6).joined() == ByteBuffer(bytes: expected))
    }
}
