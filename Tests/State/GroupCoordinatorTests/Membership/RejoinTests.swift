import Environment
import KafkaMessages
import KafkaProtocol
import NIOCore
import Testing

@testable import GroupCoordinator

/// Members that rejoin because they have lost their coordinator, as Sarama, kafka-go, KafkaJS and ruby-kafka do.
@Suite struct RejoinTests {
    let coordinator = TestCoordinator()
    let leader: TestMember
    let follower: TestMember

    init() {
        leader = TestMember(coordinator, client: "a", connection: 1)
        follower = TestMember(coordinator, client: "b", connection: 2)
        for member in [leader, follower] { member.protocols = [("range", Self.subscription(to: ["t"]))] }
    }

    private static func subscription(to topics: [String], userData: ByteBuffer? = nil, owning owned: [Int32] = []) -> Bytes {
        var message = ConsumerProtocolSubscription()
        message.topics = topics
        message.userData = userData
        if !owned.isEmpty { message.ownedPartitions = [.with { ($0.topic, $0.partitions) = ("t", owned) }] }
        return Bytes(ConsumerProtocolBytes.encode(message, version: 1).readableBytesView)
    }

    private func share(_ partitions: [Int32], userData: String? = nil) -> Bytes {
        var message = ConsumerProtocolAssignment()
        message.assignedPartitions = [.with { ($0.topic, $0.partitions) = ("t", partitions) }]
        message.userData = userData.map { ByteBuffer(string: $0) }
        return Bytes(ConsumerProtocolBytes.encode(message, version: 0).readableBytesView)
    }

    private func formGroup(userData: (leader: String, follower: String)? = nil) throws {
        let joins = [leader.join(), follower.join()]
        coordinator.advance(.seconds(1))
        try #require(leader.enter(joins[0]) && follower.enter(joins[1]))
        let response = sync(share([0, 1], userData: userData?.leader), share([2], userData: userData?.follower))
        try #require(response?.errorCode == ErrorCode.none)
        follower.sync()
    }

    private func sync(_ own: Bytes, _ other: Bytes) -> SyncGroupResponse? { leader.sync([leader.id: own, follower.id: other]).value }

    private func rejoinKeepsGeneration() -> Bool {
        guard let response = leader.sendJoin().value else { return false }
        return response.generationId == 1 && response.leader == leader.id && response.members.count == 2
    }

    /// The cause of the rebalance that both members now complete.
    private func completeRebalance() throws -> RebalanceCause {
        #expect(follower.beat() == .rebalanceInProgress)
        let joins = [leader.sendJoin(), follower.sendJoin()]
        try #require(leader.enter(joins[0]) && follower.enter(joins[1]) && leader.generation == 2)
        return try #require(coordinator.group("g")?.history.last?.causes.first)
    }

    @Test(arguments: [[[0, 1], [2]], [[1, 0], [2]], [[1], [0, 2]]] as [[[Int32]]])
    func aLeaderThatAssignsTheSamePartitionsAfterAFailoverChangesNothing(recomputed: [[Int32]]) throws {
        try formGroup()
        let logged = coordinator.log.count
        coordinator.changeLeader()
        // Sarama commits before it rejoins.
        #expect(leader.commitRefusal() == nil)
        #expect(rejoinKeepsGeneration())
        #expect(follower.beat() == ErrorCode.none && follower.commitRefusal() == nil)
        #expect(sync(share(recomputed[0]), share(recomputed[1]))?.assignment == ByteBuffer(bytes: share([0, 1])))
        #expect(follower.sendJoin().value?.generationId == 1)
        #expect(follower.sync().value?.assignment == ByteBuffer(bytes: share([2])))
        #expect(coordinator.state("g") == "Stable" && coordinator.log.count == logged)
    }

    @Test(arguments: [false, true]) func addedPartitionsStartARebalance(failsOverAgain: Bool) throws {
        try formGroup()
        coordinator.changeLeader()
        #expect(rejoinKeepsGeneration())
        if failsOverAgain { coordinator.changeLeader() }
        #expect(sync(share([0, 1]), share([2, 3]))?.errorCode == .rebalanceInProgress)
        let cause = try completeRebalance()
        #expect(cause.kind == .leaderRejoined && cause.detail == "its assignment had other partitions of t")
    }

    @Test(arguments: ["balance", "user data", "unreadable", "nothing assigned"])
    func anyOtherChangeOfTheAssignmentStartsARebalance(change: String) throws {
        try formGroup()
        coordinator.changeLeader()
        #expect(rejoinKeepsGeneration())
        let response =
            switch change {
            case "balance": sync(share([0, 1, 2]), share([]))
            case "user data": sync(share([0, 1], userData: "standby"), share([2]))
            case "unreadable": sync([7], share([2]))
            default: leader.sync().value
            }
        #expect(response?.errorCode == .rebalanceInProgress)
        #expect(try completeRebalance().kind == .leaderRejoined)
    }

    @Test func aStaticMemberDoesNotKeepPartitionsThatItNoLongerSubscribesTo() throws {
        follower.instance = "i"
        try formGroup()
        follower.id = ""
        follower.protocols = [("range", Self.subscription(to: ["u"]))]
        try #require(follower.enter(follower.sendJoin()))
        coordinator.changeLeader()
        #expect(rejoinKeepsGeneration())
        #expect(sync(share([1, 2]), share([0]))?.errorCode == .rebalanceInProgress)
    }

    @Test(arguments: ["heartbeat", "subscription", "proven client", "not a consumer", "no failover", "second rejoin"])
    func aRejoinThatNoFailoverExplainsRebalancesAtOnce(sign: String) throws {
        if sign == "not a consumer" { (leader.type, follower.type) = ("connect", "connect") }
        try formGroup()
        if sign != "no failover" { coordinator.changeLeader() }
        switch sign {
        case "heartbeat": #expect(leader.beat() == ErrorCode.none)
        case "subscription": leader.protocols = [("range", Self.subscription(to: ["t", "u"]))]
        case "proven client": leader.client.traits.insert(.toleratesHeldHeartbeats)
        case "second rejoin": #expect(rejoinKeepsGeneration() && sync(share([0, 1]), share([2]))?.errorCode == ErrorCode.none)
        default: leader.client.connection = ConnectionID(core: 0, serial: 3)
        }
        #expect(leader.sendJoin().isOpen)
        #expect(try completeRebalance().detail == (sign == "subscription" ? "its metadata had changed" : ""))
    }

    @Test(arguments: [false, true]) func losingTheNodeThatForwardsCountsAsAFailover(isLost: Bool) throws {
        leader.client.isForwarded = true
        try formGroup()
        #expect(leader.beat() == ErrorCode.none)
        if isLost { (leader.client.connection, leader.client.isForwarded) = (ConnectionID(core: 0, serial: 3), false) }
        #expect(rejoinKeepsGeneration() == isLost)
    }

    @Test(arguments: [false, true]) func anExpiredSessionSaysWhetherItsMemberHadFollowedTheFailover(hasFollowed: Bool) throws {
        try formGroup()
        coordinator.changeLeader()
        if hasFollowed { #expect(follower.beat() == ErrorCode.none) }
        coordinator.advance(.seconds(20))
        #expect(leader.beat() == ErrorCode.none)
        coordinator.advance(.seconds(15))
        try #require(leader.enter(leader.sendJoin()) && leader.generation == 2)
        let cause = try #require(coordinator.group("g")?.history.last?.causes.first)
        #expect(cause.kind == .sessionExpired && cause.member == follower.id)
        #expect(cause.detail == (hasFollowed ? "" : "none had arrived since the coordinator's failover"))
    }

    /// Sarama's sticky assignor gets a member's partitions from the user data, which the member copies from its last assignment.
    private func formStickyGroup() throws {
        for member in [leader, follower] { member.protocols[0].0 = "sticky" }
        try formGroup(userData: ("0 1", "2"))
        leader.protocols[0].1 = Self.subscription(to: ["t"], userData: ByteBuffer(string: "0 1"))
        follower.protocols[0].1 = Self.subscription(to: ["t"], userData: ByteBuffer(string: "2"))
    }

    @Test func stickyMembersThatReportTheirAssignmentsChangeNothing() throws {
        try formStickyGroup()
        coordinator.changeLeader()
        #expect(follower.sendJoin().value?.generationId == 1)
        #expect(rejoinKeepsGeneration())
        let response = sync(share([1], userData: "1"), share([0, 2], userData: "0 2"))
        #expect(response?.assignment == ByteBuffer(bytes: share([0, 1], userData: "0 1")))
        #expect(coordinator.state("g") == "Stable")
    }

    @Test(arguments: ["no failover", "topics", "user data"]) func aStickyMemberWithOtherNewsStartsARebalance(news: String) throws {
        try formStickyGroup()
        if news != "no failover" { coordinator.changeLeader() }
        let userData = ByteBuffer(string: news == "user data" ? "1" : "2")
        follower.protocols[0].1 = Self.subscription(to: news == "topics" ? ["t", "u"] : ["t"], userData: userData)
        #expect(follower.sendJoin().isOpen)
        #expect(leader.beat() == .rebalanceInProgress)
    }

    @Test(arguments: [[], [1], [1, 2]] as [[Int32]]) func aCooperativeMemberResumesUnlessItHasRevokedPartitions(owned: [Int32]) throws {
        leader.protocols[0].0 = "cooperative-sticky"
        follower.protocols = [("cooperative-sticky", Self.subscription(to: ["t"], userData: ByteBuffer(integer: Int32(-1)), owning: owned))]
        try formGroup()
        coordinator.changeLeader()
        follower.protocols[0].1 = Self.subscription(to: ["t"], userData: ByteBuffer(integer: Int32(1)), owning: owned.filter { $0 == 2 })
        #expect(follower.sendJoin().isOpen == !owned.isEmpty)
    }

    @Test func aLeaderMayRepeatItsRejoin() throws {
        try formGroup()
        coordinator.changeLeader()
        #expect(rejoinKeepsGeneration())
        #expect(rejoinKeepsGeneration())
    }

    @Test func aKafkaJSLeaderMayRejoinWheneverAPartitionGetsAnotherLeader() throws {
        for member in [leader, follower] { member.protocols[0].0 = "RoundRobinAssigner" }
        try formGroup()
        #expect(leader.beat() == ErrorCode.none && rejoinKeepsGeneration())
        #expect(sync(share([0, 1]), share([2]))?.errorCode == ErrorCode.none)
        #expect(rejoinKeepsGeneration())
        #expect(sync(share([0, 1]), share([2, 3]))?.errorCode == .rebalanceInProgress)
    }
}
