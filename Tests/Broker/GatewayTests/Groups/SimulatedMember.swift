import Gateway
import KafkaMessages
import KafkaProtocol
import NIOCore
import NodeFixtures

/// A member of a classic group, by hand.
struct SimulatedMember {
    let fixture: NodeFixture
    let client: NodeFixture.Client
    let group: String
    var id = ""
    var generation: Int32 = -1

    init(_ fixture: NodeFixture, group: String, core: Int = 0) {
        self.fixture = fixture
        self.group = group
        client = fixture.connect(core: core)
    }

    var joinRequest: JoinGroupRequest {
        .with {
            $0.groupId = group
            $0.sessionTimeoutMs = 10_000
            $0.rebalanceTimeoutMs = 20_000
            $0.memberId = id
            $0.protocolType = "consumer"
            $0.protocols = [
                .with {
                    $0.name = "range"
                    $0.metadata = ByteBuffer(bytes: [0, 0, 0, 0, 0, 0, 0xFF, 0xFF, 0xFF, 0xFF])
                }
            ]
        }
    }

    /// Joins as the only member, and assigns itself `work`.
    mutating func joinAlone(work: String = "work") throws -> ErrorCode {
        let first: JoinGroupResponse = try fixture.ask(joinRequest, version: 9, on: client)
        guard first.errorCode == .memberIdRequired else { return first.errorCode }
        id = first.memberId
        let joined: JoinGroupResponse = try fixture.ask(joinRequest, version: 9, on: client)
        guard joined.errorCode == .none else { return joined.errorCode }
        generation = joined.generationId
        let sync = SyncGroupRequest.with {
            $0.groupId = group
            $0.generationId = generation
            $0.memberId = id
            $0.protocolType = "consumer"
            $0.protocolName = "range"
            $0.assignments = [
                .with {
                    $0.memberId = joined.memberId
                    $0.assignment = ByteBuffer(string: work)
                }
            ]
        }
        let synced: SyncGroupResponse = try fixture.ask(sync, version: 5, on: client)
        return synced.errorCode
    }

    var heartbeatRequest: HeartbeatRequest {
        .with {
            $0.groupId = group
            $0.generationId = generation
            $0.memberId = id
        }
    }

    func heartbeat() throws -> ErrorCode {
        let response: HeartbeatResponse = try fixture.ask(heartbeatRequest, version: 4, on: client)
        return response.errorCode
    }

    /// An offset of partition 0.
    func commitRequest(_ offset: Int64, topic: String = NodeFixture.topic, partitions: [Int32] = [0]) -> OffsetCommitRequest {
        .with {
            $0.groupId = group
            $0.generationIdOrMemberEpoch = generation
            $0.memberId = id
            $0.topics = [
                .with {
                    $0.name = topic
                    $0.partitions = partitions.map { partition in
                        .with {
                            $0.partitionIndex = partition
                            $0.committedOffset = offset
                        }
                    }
                }
            ]
        }
    }
}

extension NodeFixture {
    func describe(_ group: String) throws -> DescribeGroupsResponse.DescribedGroup? {
        let request = DescribeGroupsRequest.with { $0.groups = [group] }
        let response: DescribeGroupsResponse = try ask(request, version: 5, on: connect())
        return response.groups.first
    }

    /// Of partition 0; -1: none.
    func committed(_ group: String, topic: String = NodeFixture.topic) throws -> Int64? {
        let request = OffsetFetchRequest.with {
            $0.groups = [
                .with {
                    $0.groupId = group
                    $0.topics = [
                        .with {
                            $0.name = topic
                            $0.partitionIndexes = [0]
                        }
                    ]
                }
            ]
        }
        let response: OffsetFetchResponse = try ask(request, version: 9, on: connect())
        return response.groups.first?.topics.first?.partitions.first?.committedOffset
    }
}
