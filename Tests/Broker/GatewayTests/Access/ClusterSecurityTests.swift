import Authorization
import ClusterHealth
import ClusterMetadata
import Environment
import KafkaMessages
import KafkaProtocol
import Node
import Replication
import Testing

@testable import Gateway

/// Three nodes that enforce ACLs, of which one restarts with other settings. Requests come from `User:ANONYMOUS`, a super user at first.
@Suite struct ClusterSecurityTests {
    private final class Settings {
        var authorization: [Int32: Authorizer.Settings] = [:]
        var lacksListener: Set<Int32> = []
    }

    private let settings = Settings()
    private let cluster: ClusterFixture

    private static func authorization(superUser: Name) -> Authorizer.Settings {
        var authorization = Authorizer.Settings()
        authorization.superUsers = [superUser]
        return authorization
    }

    init() throws {
        for id: Int32 in 1...3 { settings.authorization[id] = Self.authorization(superUser: NodeSecurity.anonymous) }
        cluster = try ClusterFixture(nodes: 3) { [settings] configuration in
            let id = configuration.id.rawValue
            let more: [NodeSecurity.Listener] = settings.lacksListener.contains(id) ? [] : [.init("SSL", .tls)]
            configuration.authorization = settings.authorization[id]
            configuration.security = NodeSecurity(listeners: [.init("PLAINTEXT", [])] + more, authorization: configuration.authorization)
        }
        try cluster.run(until: "the cluster enforces ACLs") { image.security.enforcesAcls }
        #expect(try createTopic("t", replicas: 3) == ErrorCode.none)
    }

    private var image: MetadataImage { cluster.members[2]?.node.gateway.metadata.current ?? MetadataImage() }

    private func node(_ id: Int32) throws -> Node { try #require(cluster.members[id]).node }

    private func createTopic(_ name: String, replicas: Int16) throws -> ErrorCode? {
        let request = CreateTopicsRequest.with {
            $0.topics = [.with { ($0.name, $0.numPartitions, $0.replicationFactor) = (name, 3, replicas) }]
            $0.timeoutMs = 5000
        }
        let response: CreateTopicsResponse = try cluster.send(request, version: 7)
        return response.topics.first?.errorCode
    }

    private func restart(_ id: Int32) throws {
        try cluster.stop(id)
        try cluster.start(id)
        try cluster.run(until: "the node has registered") {
            try cluster.members.values.allSatisfy {
                $0.node.gateway.metadata.current.security.nodes[NodeID(id)] == (try node(id)).gateway.localNode.security
            }
        }
    }

    /// The nodes that lead anything, as a node sees it; nil while a Raft group has no leader.
    private func leaders(seenBy id: Int32) throws -> Set<Int32>? {
        let image = try node(id).gateway.metadata.current
        let groups =
            [RaftGroupID.metadata] + image.coordinators.flatMap(\.groups) + image.topics.values.flatMap { $0.partitions.map(\.group) }
        let leaders = try node(id).gateway.leaders.leaders(of: groups).compactMap { $0?.node.rawValue }
        return leaders.count == groups.count ? Set(leaders) : nil
    }

    private func problems(_ kind: HealthProblem.Kind) throws -> [Int32?] {
        HealthVerdict(try node(2).gateway.health.facts).problems.filter { $0.kind == kind }.map(\.node?.rawValue)
    }

    @Test(arguments: [false, true])
    func aNodeThatWouldNotEnforceServesNobodyAndLeadsNothing(isTrial: Bool) throws {
        settings.authorization[1]?.isTrial = true
        if !isTrial { settings.authorization[1] = nil }
        try cluster.stop(1)
        cluster.isolated = [1]
        try cluster.start(1)
        #expect(try node(1).obstacle(needsLeaders: false)?.contains("the cluster enforces ACLs") == true, "before it hears of any node")
        cluster.isolated = []
        try cluster.run(until: "the other nodes report it") { try problems(.servesNoClient) == [1] }
        #expect(try cluster.closesConnection(on: MetadataRequest(), version: 9))
        try cluster.advance(by: .seconds(3))
        #expect(try leaders(seenBy: 2)?.contains(1) == false)
        #expect(try !node(1).isReady)
    }

    @Test func aNodeWithAnEmptyDiskIsNeverReadyWithoutTheAuthorizer() throws {
        settings.authorization[1] = nil
        try cluster.stop(1)
        try cluster.startEmpty(1)
        try cluster.run(until: "it has joined") {
            #expect(try node(1).obstacle(needsLeaders: false) != nil)
            return try problems(.servesNoClient) == [1]
        }
    }

    @Test func aSuperUserOfOneNodeIsNoSuperUser() throws {
        for id: Int32 in [2, 3, 1] {
            settings.authorization[id] = Self.authorization(superUser: Name("User:admin"))
            try restart(id)
        }
        settings.authorization[1]?.superUsers.insert(NodeSecurity.anonymous)
        settings.authorization[1]?.sharesUnruled = true
        try restart(1)
        #expect(try createTopic("u", replicas: 3) == .topicAuthorizationFailed)
        #expect(try problems(.securityDiffers) == [1, 1])
        let warning = HealthVerdict(try node(1).gateway.health.facts).problems.first { $0.kind == .anonymousSuperUser }
        #expect(warning?.text.contains("has no effect") == true)
    }

    @Test func aNodeThatLacksAListenerHandsOverEvenIfThePreferredLeaderIsDown() throws {
        settings.lacksListener = [1]
        try restart(1)
        #expect(try problems(.listenerMissing) == [1])
        #expect(try createTopic("single", replicas: 1) == ErrorCode.none)
        #expect(image.topics["single"]?.partitions.contains { $0.replicas == [NodeID(1)] } == false)
        let _: DeleteTopicsResponse = try cluster.send(DeleteTopicsRequest.with { $0.topicNames = ["single"] }, version: 5)
        try cluster.stop(3)
        try cluster.run(until: "node 2 leads everything") { try leaders(seenBy: 2) == [2] }
    }

    @Test func anonymousAsSuperUserOnAnOpenListenerIsAWarning() throws {
        #expect(try problems(.anonymousSuperUser) == [2])
    }

    @Test func aNodeThatServesNoClientIsNotNamedAsALeader() throws {
        #expect(try createTopic("single", replicas: 1) == ErrorCode.none)
        settings.authorization[3] = nil
        try restart(3)
        try cluster.run(until: "node 3 leads its own partition") { try leaders(seenBy: 1)?.contains(3) == true }
        let response: MetadataResponse = try cluster.send(MetadataRequest.with { $0.topics = [.with { $0.name = "single" }] }, version: 9)
        let partition = try #require(response.topics.first?.partitions.first { $0.replicaNodes == [3] })
        #expect(partition.leaderId == -1 && partition.errorCode == .leaderNotAvailable)
        #expect(try !problems(.noLeader).isEmpty)
    }

    @Test func aNodeThatStillServesWithoutAclsDegradesTheCluster() throws {
        var image = MetadataImage()
        for id: Int32 in 1...3 { image.replay(.registerNode(NodeRecord(id: NodeID(id), directory: 1, rack: nil, endpoints: []))) }
        for id: Int32 in [1, 2, 3] { image.replay(.registerSecurity(NodeID(id), NodeSecurity(listeners: [], exemptions: nil))) }
        for id: Int32 in [1, 2] { image.replay(.registerSecurity(NodeID(id), NodeSecurity(listeners: [], exemptions: AclExemptions()))) }
        var facts = try node(2).gateway.health.facts
        facts.nodes[2].securityProblems = SecurityFindings(image).problems(of: NodeID(3))
        #expect(HealthVerdict(facts).problems.first { $0.kind == .aclsNotEnforced }?.severity == .degraded)
    }
}
