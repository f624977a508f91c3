import Environment
import KafkaMessages
import KafkaProtocol
import NodeFixtures
import Testing

@testable import Gateway

/// How many connections speak for members: by it a node tells one that is closed from a network that fails.
@Suite struct SpeakingCountTests {
    private func speaking(_ fixture: NodeFixture) -> Int { fixture.cores.map(\.gateway.disconnects.memberConnectionCount).reduce(0, +) }

    @Test(arguments: [3, 9] as [Int16]) func aMemberThatDisconnectsWhileItWaitsIsNotCounted(version: Int16) throws {
        let fixture = try NodeFixture()
        var first = SimulatedMember(fixture, group: "g")
        #expect(try first.joinAlone() == .none && speaking(fixture) == 1)
        for _ in 0..<5 {
            var late = SimulatedMember(fixture, group: "g", core: 1)
            if version > 3 {
                let reported: JoinGroupResponse = try fixture.ask(late.joinRequest, version: version, on: late.client)
                late.id = reported.memberId
            }
            try fixture.send(late.joinRequest, version: version, on: late.client)
            #expect(speaking(fixture) == 2)
            late.client.connection.closedByPeer()
            // Its join is answered all the same: nobody takes the answer.
            try fixture.send(first.joinRequest, version: 9, on: first.client)
            for _ in 0..<5 { fixture.advance(by: .seconds(1)) }
            _ = try fixture.answers(first.client, version: 9, as: JoinGroupResponse.self)
            #expect(speaking(fixture) == 1)
        }
        first.client.connection.closedByPeer()
        fixture.advance(by: .seconds(1))
        #expect(speaking(fixture) == 0)
    }
}
