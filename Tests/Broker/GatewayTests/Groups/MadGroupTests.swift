import Environment
import Gateway
import KafkaMessages
import KafkaProtocol
import NIOCore
import NodeFixtures
import TestTraits
import Testing

/// A group that rebalances without pause takes nothing from its neighbours in the same shard and on the same core but the time of its own
/// requests: counted in turns, whatever the machine.
@Suite(.slow) struct MadGroupTests {
    @Test func neighboursAreAnsweredInAsManyTurnsAsAlone() throws {
        var limits = Limits()
        limits.groups.shards = 1
        let fixture = try NodeFixture(limits: limits)
        var neighbours = [SimulatedMember(fixture, group: "calm", core: 0), SimulatedMember(fixture, group: "quiet", core: 1)]
        for position in neighbours.indices { #expect(try neighbours[position].joinAlone() == .none) }
        let alone = try turns(neighbours, fixture, offset: 0)

        let clients = (0..<1000).map { fixture.connect(core: $0 % 2) }
        var steps = Array(repeating: Step.out, count: clients.count)
        var (joins, leaves) = (0, 0)
        for round in 1...60 {
            for (position, client) in clients.enumerated() {
                switch steps[position] {
                case .out:
                    try fixture.push(Self.join(position), version: 3, on: client)
                    steps[position] = .joining
                case .joining:
                    guard let response = try fixture.answers(client, version: 3, as: JoinGroupResponse.self).first else { continue }
                    joins += response.errorCode == .none ? 1 : 0
                    // Some join again, some go.
                    if response.errorCode == .none, (position + round) % 3 == 0 {
                        try fixture.push(Self.join(position, as: response.memberId), version: 3, on: client)
                        continue
                    }
                    try fixture.push(Self.leave(response.memberId), version: 1, on: client)
                    steps[position] = .leaving
                case .leaving:
                    guard try fixture.answers(client, version: 1, as: LeaveGroupResponse.self).first != nil else { continue }
                    leaves += 1
                    try fixture.push(Self.join(position), version: 3, on: client)
                    steps[position] = .joining
                }
            }
            // Behind all of them.
            #expect(try turns(neighbours, fixture, offset: Int64(round)) <= alone)
            // Millisecond by millisecond: cores that come late are given less to do.
            for _ in 1...(round % 5 == 0 ? 110 : 7) {
                fixture.environment.advance(by: .milliseconds(1))
                fixture.turn()
            }
        }
        #expect(joins > 3000 && leaves > 2000, "the group was as mad as it was meant to be: \(joins) joins, \(leaves) leaves")
    }

    private enum Step {
        case out
        case joining
        case leaving
    }

    /// How many turns of the cores it takes until each neighbour has its heartbeat and its commit answered.
    private func turns(_ neighbours: [SimulatedMember], _ fixture: NodeFixture, offset: Int64) throws -> Int {
        for neighbour in neighbours {
            try fixture.push(neighbour.heartbeatRequest, version: 4, on: neighbour.client)
            try fixture.push(neighbour.commitRequest(offset), version: 9, on: neighbour.client)
        }
        var frames: [[ByteBuffer]] = neighbours.map { _ in [] }
        for turn in 1...100 {
            fixture.turn()
            for (position, neighbour) in neighbours.enumerated() {
                while var frame = neighbour.client.output.takeFrame() {
                    frame.moveReaderIndex(forwardBy: 5)
                    frames[position].append(frame.slice())
                }
            }
            guard frames.allSatisfy({ $0.count == 2 }) else { continue }
            for responses in frames {
                #expect(try HeartbeatResponse.decode(responses[0], version: 4).errorCode == .none)
                let commit = try OffsetCommitResponse.decode(responses[1], version: 9)
                #expect(commit.topics.first?.partitions.first?.errorCode == ErrorCode.none)
            }
            return turn
        }
        throw NodeFixture.NoResponse(request: "Heartbeat and OffsetCommit")
    }

    private static func join(_ number: Int, as id: String = "") -> JoinGroupRequest {
        .with {
            ($0.groupId, $0.memberId, $0.protocolType) = ("mad", id, "consumer")
            ($0.sessionTimeoutMs, $0.rebalanceTimeoutMs) = (6000, 6000)
            $0.protocols = [.with { ($0.name, $0.metadata) = ("range", ByteBuffer(repeating: UInt8(number % 256), count: 40)) }]
        }
    }

    private static func leave(_ id: String) -> LeaveGroupRequest { .with { ($0.groupId, $0.memberId) = ("mad", id) } }
}
