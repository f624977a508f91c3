import Environment
import Gateway
import KafkaMessages
import KafkaProtocol
import NodeFixtures
import Testing

@Suite struct OffsetHandlerTests {
    @Test func unknownPartitionsAreRejectedAndTheOthersCommitted() throws {
        let fixture = try NodeFixture()
        let member = SimulatedMember(fixture, group: "g")
        var request = member.commitRequest(5, partitions: [9, 0, -1])
        request.topics += member.commitRequest(5, topic: "no-such").topics
        let response: OffsetCommitResponse = try fixture.ask(request, version: 8, on: member.client)
        let codes = Dictionary(
            response.topics.flatMap { topic in topic.partitions.map { ("\(topic.name) \($0.partitionIndex)", $0.errorCode) } },
            uniquingKeysWith: { first, _ in first })
        #expect(
            codes == [
                "t 0": .none, "t 9": .unknownTopicOrPartition, "t -1": .unknownTopicOrPartition, "no-such 0": .unknownTopicOrPartition,
            ])
        #expect(try fixture.committed("g") == 5)
        let nothing: OffsetCommitResponse = try fixture.ask(member.commitRequest(5, partitions: []), version: 8, on: member.client)
        #expect(nothing.topics.isEmpty)
    }

    @Test func topicsAreNamedByID() throws {
        let fixture = try NodeFixture()
        let member = SimulatedMember(fixture, group: "g", core: 1)
        let id = try #require(fixture.cores[0].gateway.metadata.topics[NodeFixture.topic]?.id)
        let unknown = KafkaUUID(high: 8, low: 9)
        var request = member.commitRequest(7)
        request.topics[0].topicId = id
        var other = request.topics[0]
        other.topicId = unknown
        request.topics.append(other)
        let response: OffsetCommitResponse = try fixture.ask(request, version: 10, on: member.client)
        #expect(response.topics.map(\.topicId) == [id, unknown])
        #expect(response.topics.flatMap(\.partitions).map(\.errorCode) == [.none, .unknownTopicId])
        let fetch = OffsetFetchRequest.with {
            $0.groups = [
                .with {
                    $0.groupId = "g"
                    $0.topics = [id, unknown].map { id in
                        .with {
                            $0.topicId = id
                            $0.partitionIndexes = [0]
                        }
                    }
                },
                .with {
                    $0.groupId = "g"
                    $0.topics = nil
                },
            ]
        }
        let fetched: OffsetFetchResponse = try fixture.ask(fetch, version: 10, on: member.client)
        #expect(fetched.groups.map { $0.topics.map(\.topicId) } == [[id, unknown], [id]])
        #expect(fetched.groups[0].topics.map { $0.partitions[0].committedOffset } == [7, -1])
        #expect(fetched.groups[0].topics.map { $0.partitions[0].errorCode } == [.none, .unknownTopicId])
    }

    @Test(arguments: Int16(0)...7) func oldVersionsAskForOneGroup(version: Int16) throws {
        let fixture = try NodeFixture()
        let member = SimulatedMember(fixture, group: "g")
        let _: OffsetCommitResponse = try fixture.ask(member.commitRequest(3), version: min(version, 8), on: member.client)
        let request = OffsetFetchRequest.with {
            $0.groupId = "g"
            $0.topics = [
                .with {
                    $0.name = NodeFixture.topic
                    $0.partitionIndexes = [0, 1]
                }
            ]
        }
        let response: OffsetFetchResponse = try fixture.ask(request, version: version, on: member.client)
        #expect(response.topics.map(\.name) == [NodeFixture.topic])
        #expect(response.topics[0].partitions.map(\.committedOffset) == [3, -1])
        #expect(response.errorCode == .none)
    }

    @Test func manyGroupsAreAskedOfTheirShards() throws {
        let fixture = try NodeFixture()
        let names = (0..<12).map { "g\($0)" }
        for (position, name) in names.enumerated() {
            let member = SimulatedMember(fixture, group: name)
            let _: OffsetCommitResponse = try fixture.ask(member.commitRequest(Int64(position)), version: 8, on: member.client)
        }
        let request = OffsetFetchRequest.with {
            $0.groups = names.map { name in
                .with {
                    $0.groupId = name
                    $0.topics = nil
                }
            }
        }
        let response: OffsetFetchResponse = try fixture.ask(request, version: 8, on: fixture.connect(core: 1))
        #expect(response.groups.map(\.groupId) == names)
        #expect(response.groups.map { $0.topics.first?.partitions.first?.committedOffset } == (0..<12).map { Int64($0) })
    }

    @Test func aDeletedTopicTakesItsOffsetsAlong() throws {
        let fixture = try NodeFixture()
        for name in ["a", "b", "c"] {
            let member = SimulatedMember(fixture, group: name)
            let _: OffsetCommitResponse = try fixture.ask(member.commitRequest(3), version: 8, on: member.client)
        }
        let deletion = DeleteTopicsRequest.with {
            $0.topicNames = [NodeFixture.topic]
            $0.timeoutMs = 1000
        }
        let _: DeleteTopicsResponse = try fixture.ask(deletion, version: 5, on: fixture.connect())
        for name in ["a", "b", "c"] { #expect(try fixture.committed(name) == -1) }
    }

    @Test func offsetsOfPartitionsThatDoNotExistCannotBeDeleted() throws {
        let fixture = try NodeFixture()
        let member = SimulatedMember(fixture, group: "g")
        let _: OffsetCommitResponse = try fixture.ask(member.commitRequest(3), version: 8, on: member.client)
        let request = OffsetDeleteRequest.with {
            $0.groupId = "g"
            $0.topics = [
                .with {
                    $0.name = NodeFixture.topic
                    $0.partitions = [0, 9].map { index in .with { $0.partitionIndex = index } }
                }
            ]
        }
        let response: OffsetDeleteResponse = try fixture.ask(request, version: 0, on: member.client)
        #expect(response.errorCode == .none)
        let codes = response.topics.flatMap(\.partitions).map { "\($0.partitionIndex) \($0.errorCode.rawValue)" }.sorted()
        #expect(codes == ["0 0", "9 3"])
        #expect(try fixture.committed("g") == -1)
    }

    @Test func onAFullDiskCommitsAreRefusedAndMembersStay() throws {
        let fixture = try NodeFixture()
        var member = SimulatedMember(fixture, group: "g")
        #expect(try member.joinAlone() == .none)
        let disk = fixture.environment.simulatedDisk
        disk.faults.capacity = disk.usedBytes + (32 << 20)
        let filler = SimulatedMember(fixture, group: "filler")
        var codes: [ErrorCode] = []
        for offset in 0..<3 {
            let response: OffsetCommitResponse = try fixture.ask(filler.commitRequest(Int64(offset)), version: 8, on: filler.client)
            codes += response.topics.flatMap(\.partitions).map(\.errorCode)
        }
        #expect(codes.last == .coordinatorNotAvailable)
        #expect(try member.heartbeat() == .none)
        let left = LeaveGroupRequest.with {
            $0.groupId = "g"
            $0.members = [.with { $0.memberId = member.id }]
        }
        let response: LeaveGroupResponse = try fixture.ask(left, version: 5, on: member.client)
        #expect(response.errorCode == .none && response.members.map(\.errorCode) == [.none])
    }
}
