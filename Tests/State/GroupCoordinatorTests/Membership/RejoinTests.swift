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

    private static func subscription(to topics: [String]) -> Bytes {
        Bytes(ConsumerProtocolBytes.encode(ConsumerProtocolSubscription.with { $0.topics = topics }, version: 0).readableBytesView)
    }

    private func share(_ partitions: [Int32], userData: String? = nil) -> Bytes {
        var message = ConsumerProtocolAssignment()
        message.assignedPartitions = [.with { ($0.topic, $0.partitions) = ("t", partitions) }]
        message.userData = userData.map { ByteBuffer(string: $0) }
        return Bytes(ConsumerProtocolBytes.encode(message, version: 0).readableBytesView)
    }

    private func formGroup() throws {
        let joins = [leader.join(), follower.join()]
        coordinator.advance(.seconds(1))
        try #require(leader.enter(joins[0]) && follower.enter(joins[1]))
        try #require(sync(share([0, 1]), share([2]))?.errorCode == ErrorCode.none)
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
        case "proven client": leader.client.isProven = true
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
