import KafkaClient
import KafkaMessages
import KafkaProtocol
import NIOCore
import Synchronization
import TestTraits
import Testing

@Suite(.realTime) struct GroupTests {
    /// Two scripted nodes that know one another, and what each was asked.
    private final class Cluster: Sendable {
        typealias Script = @Sendable (_ node: Int32, RequestHeader, _ body: ByteBuffer) throws -> (any ResponseMessage)?

        private let ports = Mutex<[Int]>([])
        let asked = Mutex<[String]>([])
        let servers = Mutex<[ScriptedServer]>([])

        static let served: [ApiKey: ClosedRange<Int16>] = [
            .apiVersions: 0...3, .metadata: 1...9, .findCoordinator: 0...4, .describeGroups: 0...6, .offsetFetch: 1...10,
            .offsetCommit: 2...10, .listGroups: 0...5, .consumerGroupDescribe: 0...0,
        ]

        static func start(nodes: Int32 = 2, _ script: @escaping Script) async throws -> Cluster {
            let cluster = Cluster()
            for node in 1...nodes {
                let server = try await ScriptedServer.start { header, body in
                    switch header.apiKey {
                    case .apiVersions: return .frames([try ScriptedServer.frame(ScriptedServer.apiVersions(served), to: header)])
                    case .metadata: return .frames([try ScriptedServer.frame(cluster.metadata(), to: header)])
                    default:
                        cluster.asked.withLock { $0.append("\(header.apiKey.map(String.init(describing:)) ?? "?")@\(node)") }
                        guard let response = try script(node, header, body) else { return .close }
                        return .frames([try ScriptedServer.frame(response, to: header)])
                    }
                }
                cluster.servers.withLock { $0.append(server) }
                cluster.ports.withLock { $0.append(server.port) }
            }
            return cluster
        }

        var client: KafkaClient { KafkaClient(bootstrap: [BrokerAddress(host: "127.0.0.1", port: ports.withLock { $0[0] })]) }

        func port(of node: Int32) -> Int { ports.withLock { $0[Int(node) - 1] } }

        func coordinators(_ keys: [String], at node: Int32) -> FindCoordinatorResponse {
            .with { response in
                response.coordinators = keys.map { key in
                    .with {
                        $0.key = key
                        $0.nodeId = node
                        $0.host = "127.0.0.1"
                        $0.port = Int32(port(of: node))
                    }
                }
            }
        }

        func stop() async throws { for server in servers.withLock({ $0 }) { try await server.stop() } }

        private func metadata() -> MetadataResponse {
            .with { response in
                response.brokers = ports.withLock { $0 }.enumerated().map { index, port in
                    .with {
                        $0.nodeId = Int32(index + 1)
                        $0.host = "127.0.0.1"
                        $0.port = Int32(port)
                    }
                }
            }
        }
    }

    /// The first answer names a node that then says it is not the coordinator.
    @Test func aGroupIsFollowedToItsCoordinator() async throws {
        let moved = Atomic<Bool>(false)
        let box = Mutex<Cluster?>(nil)
        let cluster = try await Cluster.start { node, header, _ in
            if header.apiKey == .findCoordinator {
                return box.withLock { $0 }?.coordinators(["g"], at: moved.load(ordering: .relaxed) ? 2 : 1)
            }
            if node == 1 { moved.store(true, ordering: .relaxed) }
            return OffsetFetchResponse.with { response in
                response.groups = [
                    .with { group in
                        group.groupId = "g"
                        group.errorCode = node == 1 ? .notCoordinator : .none
                        group.topics = [
                            .with { topic in
                                topic.name = "t"
                                topic.partitions = [
                                    .with { $0.committedOffset = 42 },
                                    .with {
                                        $0.partitionIndex = 1
                                        $0.committedOffset = -1
                                    },
                                ]
                            }
                        ]
                    }
                ]
            }
        }
        box.withLock { $0 = cluster }
        let client = cluster.client
        let offsets = try await client.committedOffsets(of: "g")
        #expect(offsets == [TopicPartition("t", 0): GroupOffset(offset: 42)])
        #expect(cluster.asked.withLock { $0 } == ["FindCoordinator@1", "OffsetFetch@1", "FindCoordinator@1", "OffsetFetch@2"])
        await client.close()
        try await cluster.stop()
    }

    @Test func aGroupThatIsNotClassicIsLookedForAmongTheNewOnes() async throws {
        let box = Mutex<Cluster?>(nil)
        let cluster = try await Cluster.start(nodes: 1) { _, header, _ in
            switch header.apiKey {
            case .findCoordinator: return box.withLock { $0 }?.coordinators(["old", "new", "none"], at: 1)
            case .describeGroups:
                return DescribeGroupsResponse.with { response in
                    response.groups = ["old", "new", "none"].map { name in
                        .with {
                            $0.groupId = name
                            $0.groupState = name == "old" ? "Stable" : "Dead"
                            $0.errorCode = name == "old" ? .none : .groupIdNotFound
                            if name == "old" { $0.generation = 3 }
                        }
                    }
                }
            default:
                return ConsumerGroupDescribeResponse.with { response in
                    response.groups = ["new", "none"].map { name in
                        .with {
                            $0.groupId = name
                            $0.errorCode = name == "new" ? .none : .groupIdNotFound
                            $0.groupState = "Reconciling"
                        }
                    }
                }
            }
        }
        box.withLock { $0 = cluster }
        let client = cluster.client
        let groups = try await client.describeGroups(["none", "new", "old"], explaining: true)
        #expect(groups.map(\.id) == ["none", "new", "old"])
        #expect(groups.map(\.exists) == [false, true, true])
        #expect(groups.map(\.type) == ["classic", "consumer", "classic"])
        #expect(groups[2].generation == 3 && groups[2].rebalances?.isEmpty == true)
        await client.close()
        try await cluster.stop()
    }

    @Test func anExplainedConsumerGroupHasItsHistoryAndItsTargets() async throws {
        let box = Mutex<Cluster?>(nil)
        let cluster = try await Cluster.start(nodes: 1) { _, header, _ in
            if header.apiKey == .findCoordinator { return box.withLock { $0 }?.coordinators(["g"], at: 1) }
            if header.apiKey == .describeGroups {
                var group = DescribeGroupsResponse.DescribedGroup()
                (group.groupId, group.groupState, group.protocolType, group.generation) = ("g", "Reconciling", "consumer", 4)
                group.rebalances = [.with { $0.generation = 4 }]
                return DescribeGroupsResponse.with { $0.groups = [group] }
            }
            var member = ConsumerGroupDescribeResponse.Member()
            member.assignment.topicPartitions = [.with { ($0.topicName, $0.partitions) = ("t", [0, 1]) }]
            member.targetAssignment.topicPartitions = [.with { ($0.topicName, $0.partitions) = ("t", [1, 2]) }]
            return ConsumerGroupDescribeResponse.with { $0.groups = [.with { ($0.groupId, $0.members) = ("g", [member]) }] }
        }
        box.withLock { $0 = cluster }
        let client = cluster.client
        let group = try #require(try await client.describeGroups(["g"], explaining: true).first)
        #expect(group.type == "consumer" && group.rebalances?.map(\.generation) == [4])
        #expect(group.members.map(\.revoking) == [[TopicPartition("t", 0)]])
        #expect(group.members.map(\.awaited) == [[TopicPartition("t", 2)]])
        await client.close()
        try await cluster.stop()
    }

    /// It is a consumer group at the first request and a classic one at the second. Error 35 means that the protocol is disabled.
    @Test(arguments: [ErrorCode.groupIdNotFound, .unsupportedVersion])
    func aGroupThatBecomesClassicWhileItIsDescribedIsFound(code: ErrorCode) async throws {
        let isClassic = Atomic<Bool>(false)
        let box = Mutex<Cluster?>(nil)
        let cluster = try await Cluster.start(nodes: 1) { _, header, _ in
            if header.apiKey == .findCoordinator { return box.withLock { $0 }?.coordinators(["g"], at: 1) }
            if header.apiKey == .describeGroups {
                let state = isClassic.load(ordering: .relaxed) ? "Stable" : "Dead"
                return DescribeGroupsResponse.with { $0.groups = [.with { ($0.groupId, $0.groupState) = ("g", state) }] }
            }
            isClassic.store(true, ordering: .relaxed)
            return ConsumerGroupDescribeResponse.with { $0.groups = [.with { ($0.groupId, $0.errorCode) = ("g", code) }] }
        }
        box.withLock { $0 = cluster }
        let client = cluster.client
        #expect(try await client.describeGroups(["g"]).map(\.state) == ["Stable"])
        await client.close()
        try await cluster.stop()
    }

    @Test func groupsOfAllNodesAreListedInOrder() async throws {
        let cluster = try await Cluster.start { node, _, _ in
            ListGroupsResponse.with { response in
                response.groups = (0..<2).map { number in .with { $0.groupId = "g\(number * 2 + Int(node) % 2)" } }
            }
        }
        let client = cluster.client
        let groups = try await client.listGroups()
        #expect(groups.map(\.id) == ["g0", "g1", "g2", "g3"])
        #expect(groups.map(\.coordinator) == [2, 1, 2, 1])
        await client.close()
        try await cluster.stop()
    }

    @Test func offsetsOfAGroupWithMembersAreRefused() async throws {
        let box = Mutex<Cluster?>(nil)
        let cluster = try await Cluster.start(nodes: 1) { _, header, _ in
            if header.apiKey == .findCoordinator { return box.withLock { $0 }?.coordinators(["g"], at: 1) }
            // From v10 on topics have no names.
            #expect(header.requestApiVersion == 9)
            return OffsetCommitResponse.with { response in
                response.topics = [
                    .with { topic in
                        topic.name = "t"
                        topic.partitions = [.with { $0.errorCode = .unknownMemberId }]
                    }
                ]
            }
        }
        box.withLock { $0 = cluster }
        let client = cluster.client
        let error = await #expect(throws: KafkaClientError.self) {
            try await client.commitOffsets([TopicPartition("t", 0): GroupOffset(offset: 1)], of: "g")
        }
        #expect(error?.code == .unknownMemberId)
        await client.close()
        try await cluster.stop()
    }

    @Test func consumerProtocolDataRoundTrips() throws {
        let places = [TopicPartition("b", 3), TopicPartition("a", 1), TopicPartition("b", 0)]
        #expect(ConsumerProtocol.partitions(in: try ConsumerProtocol.assignment(of: places)) == places.sorted())
        #expect(ConsumerProtocol.topics(in: try ConsumerProtocol.subscription(to: ["y", "x"])) == ["x", "y"])
        #expect(ConsumerProtocol.partitions(in: ByteBuffer()) == [])
    }

    @Test func dataOfOtherProtocolsIsNotDecoded() throws {
        for bytes: [UInt8] in [[0], [0, 0], [0xFF, 0xFF, 0, 0, 0, 0], [0, 0, 0x7F, 0xFF, 0xFF, 0xFF], [0, 0, 0xAB, 0xAB, 0xAB, 0xAB]] {
            #expect(ConsumerProtocol.partitions(in: ByteBuffer(bytes: bytes)) == nil)
            #expect(ConsumerProtocol.topics(in: ByteBuffer(bytes: bytes)) == nil)
        }
        // A version that is newer than any we know only adds at the end.
        var newer = try ConsumerProtocol.subscription(to: ["t"])
        newer.setInteger(Int16(9), at: newer.readerIndex)
        newer.writeBytes([0, 0, 0, 0, 0, 0, 0, 5, 0xFF, 0xFF, 1, 2, 3])
        #expect(ConsumerProtocol.topics(in: newer) == ["t"])
    }
}
