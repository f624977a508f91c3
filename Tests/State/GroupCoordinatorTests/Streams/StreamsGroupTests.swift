import Environment
import KafkaMessages
import KafkaProtocol
import Testing

@testable import GroupCoordinator

/// What Kafka's recorded responses (`groups_streams`) do not show.
struct StreamsGroupTests {
    private let coordinator = TestCoordinator.forStreams()

    @Test func membersTakeTurnsToCreateInternalTopicsAndLearnWhyThatFails() throws {
        coordinator.metadata.change { ($0.topics["changes"], $0.topics["regrouped"]) = (nil, nil) }
        let (a, b) = (TestStreamsMember(coordinator, "a"), TestStreamsMember(coordinator, "b"))
        (a.topology, b.topology) = (.regrouping, .regrouping)
        a.beat()
        b.beat()
        #expect(a.last.topicsToCreate.map { "\($0.name) \($0.numPartitions)" } == ["regrouped 4", "changes 4"])
        #expect(b.last.topicsToCreate.isEmpty && b.statuses == [.missingInternalTopics] && coordinator.streamsGroup?.state == .notReady)
        coordinator.logic.streams.heartbeats.creationEnded(in: "g", failure: "no room")
        for _ in 0..<5 {
            coordinator.advance(.seconds(30))
            b.beat()
            a.beat()
        }
        #expect(b.last.topicsToCreate.count == 2 && a.last.response.status?.first?.statusDetail.hasSuffix("no room") == true)
        let stalled = coordinator.logic.streams.reporter.stalledRebalances(at: coordinator.now)
        #expect(stalled.map(\.cause) == [.notReady("Internal topics are missing: regrouped, changes; no room")])

        for topic in ["regrouped", "changes"] { coordinator.metadata.create(topic, partitions: 4) }
        coordinator.settle([a, b])
        #expect(a.running.count == 4 && b.running.count == 4 && a.statuses.isEmpty)
    }

    @Test func rejectedHeartbeatsHaveKafkasMessages() {
        let a = coordinator.stableStreamsMembers("a")[0]
        a.beat { $0.groupId = "" }
        #expect(a.last.response.errorMessage == "GroupId can't be empty.")
        a.beat { $0.memberId = "b" }
        #expect(a.last.response.errorMessage == "Member b is not a member of group g.")
        a.beat { $0.memberEpoch = 999 }
        #expect(a.last.response.errorMessage?.hasPrefix("The streams group member has a greater member epoch (999) than") == true)
    }

    @Test func statusesHaveKafkasDetails() {
        coordinator.metadata.change { ($0.topics["t"], $0.initialDelay) = (nil, .seconds(3)) }
        let a = TestStreamsMember(coordinator, "a")
        a.beat()
        let details = a.last.response.status?.map(\.statusDetail)
        #expect(details == ["Assignment delayed due to the configured initial rebalance delay.", "Source topics t are missing."])
    }

    @Test func theResponseHasTheResultOfItsOwnAttemptToCreateTopics() {
        coordinator.metadata.change { $0.topics["changes"] = nil }
        let a = TestStreamsMember(coordinator, "a")
        a.beat()
        let failed = a.last.response.reporting(creationFailure: "denied")
        #expect(failed.status?.last?.statusDetail == "Internal topics are missing: changes; denied")
        #expect(failed.reporting(creationFailure: nil).status?.last?.statusDetail == "Internal topics are missing: changes")
    }

    @Test func aRepartitionTopicThatDoesNotFitItsJoinIsNamed() {
        coordinator.metadata.create("other", partitions: 6)
        let a = TestStreamsMember(coordinator, "a")
        a.topology = .regrouping
        a.topology.subtopologies[1].sourceTopics = ["other"]
        a.topology.subtopologies[1].copartitionGroups = [.with { ($0.sourceTopics, $0.repartitionSourceTopics) = ([0], [0]) }]
        a.beat()
        let detail = "Number of partitions [4] of repartition topic [regrouped] doesn't match number of partitions [6] of the source topic."
        #expect(a.last.response.status?.last?.statusDetail == detail)
    }

    @Test func theOrderOfATopologysListsDoesNotMatter() {
        func join(_ id: String, _ sources: [String], joins: [[Int16]], isReversed: Bool = false) -> ErrorCode {
            func ordered<Item>(_ items: [Item]) -> [Item] { isReversed ? items.reversed() : items }
            var changelog = StreamsGroupHeartbeatRequest.TopicInfo.named("changes")
            changelog.configs = ordered(["cleanup.policy", "retention.ms"]).map { key in .with { $0.key = key } }
            var part = StreamsGroupHeartbeatRequest.Subtopology()
            (part.subtopologyId, part.sourceTopics, part.repartitionSinkTopics) = ("0", sources, ordered(["x", "y"]))
            part.stateChangelogTopics = ordered([changelog, .named("other-changes")])
            part.copartitionGroups = joins.map { positions in .with { $0.sourceTopics = positions } }
            var reader = StreamsGroupHeartbeatRequest.Subtopology()
            (reader.subtopologyId, reader.sourceTopics, reader.repartitionSourceTopics) = ("1", ["z"], ordered([.named("x"), .named("y")]))
            reader.copartitionGroups = [.with { ($0.sourceTopics, $0.repartitionSourceTopics) = ([0], [isReversed ? 1 : 0]) }]
            let member = TestStreamsMember(coordinator, id)
            member.topology.subtopologies = ordered([part, reader])
            return member.beat()
        }
        #expect(join("a", ["t", "u", "v", "w"], joins: [[1, 0], [2, 3]]) == .none)
        #expect(join("b", ["t", "u", "v", "w"], joins: [[3, 2], [0, 1]]) == .none)
        #expect(join("c", ["v", "t", "w", "u"], joins: [[0, 2], [1, 3]], isReversed: true) == .none)
        // The same positions name other topics here.
        #expect(join("d", ["v", "t", "w", "u"], joins: [[1, 0], [2, 3]]) == .invalidRequest)
        #expect(join("e", ["t", "u", "v", "w"], joins: [[0, 1]]) == .invalidRequest)
    }

    @Test func aTopicWithTwoReadersIsRejected() {
        let member = TestStreamsMember(coordinator, "a")
        member.topology.subtopologies.append(.with { ($0.subtopologyId, $0.sourceTopics) = ("1", ["t"]) })
        #expect(member.beat() == .streamsInvalidTopology && coordinator.log.isEmpty)
    }

    @Test func aGroupThatDoesNotFitTheMemoryIsNotBegun() {
        let small = TestCoordinator.forStreams(partitions: 10_000, bytesMax: 1 << 20)
        #expect(TestStreamsMember(small, "a").beat() == .coordinatorLoadInProgress && small.log.isEmpty)
    }

    @Test(arguments: [false, true])
    func aLostRevocationIsRepeated(reconnects: Bool) {
        let a = coordinator.stableStreamsMembers("a")[0]
        TestStreamsMember(coordinator, "b").beat()
        a.beat(isLost: true)
        if reconnects { a.reconnect() }
        #expect(a.told.count == 4 && a.beat() == .none && a.told.count == 2)
    }

    @Test(arguments: [false, true])
    func onlyALibraryMustNameItsTasksBeforeItsStepOnANewConnection(isLibrary: Bool) {
        let a = coordinator.stableStreamsMembers("a")[0]
        TestStreamsMember(coordinator, "b").beat()
        a.client.reusesConnections = isLibrary
        a.reconnect()
        a.beat { ($0.activeTasks, $0.standbyTasks, $0.warmupTasks) = (nil, nil, nil) }
        #expect(a.told.count == (isLibrary ? 4 : 2))
    }

    @Test func aMemberThatDoesNotRevokeIsRemoved() {
        let a = coordinator.stableStreamsMembers("a")[0]
        let b = TestStreamsMember(coordinator, "b")
        for _ in 0..<10 {
            #expect(b.beat() == .none && a.beat() == .none && b.told.isEmpty)
            coordinator.advance(.seconds(30))
        }
        #expect(a.beat() == .unknownMemberId && b.beat() == .none && b.told.count == 4)
    }

    @Test func aNewCoordinatorWithOlderMetadataTakesNoTaskAway() {
        let a = coordinator.stableStreamsMembers("a")[0]
        let records = coordinator.log.count
        coordinator.metadata.catalog = TestCatalog()
        coordinator.changeLeader()
        a.reconnect()
        coordinator.settle([a])
        #expect(a.active == [0, 1, 2, 3] && coordinator.log.count == records)
    }

    @Test func afterASilentCoordinatorAMemberKeepsItsTasksForLongerThanItsSession() {
        let members = coordinator.stableStreamsMembers("a", "b")
        let tasks = members.map(\.active)
        coordinator.changeLeader(isSilent: true)
        coordinator.advance(.seconds(60))
        for member in members { member.reconnect() }
        #expect(members.allSatisfy { $0.beat() == .none } && members.map(\.active) == tasks)
    }

    @Test func aProcessThatDiesLosesItsTasksAtOnceAndGetsThemBack() {
        let other = TestStreamsMember(coordinator, "a")
        let threads = ["b1", "b2", "b3"].map { TestStreamsMember(coordinator, $0, process: "b") }
        coordinator.settle(threads + [other])
        let before = threads.flatMap(\.active).sorted()
        let now = coordinator.now
        for thread in threads {
            coordinator.logic.connectionClosed(thread.client.connection, member: thread.id, of: "g", at: now, isProxied: false)
        }
        for thread in threads {
            coordinator.perform { $0.disconnected(thread.client.connection, member: thread.id, of: "g", closedAt: now, isGone: true, &$1) }
        }
        for _ in 0..<10 {
            coordinator.advance(.milliseconds(300))
            other.beat()
        }
        coordinator.settle([other])
        #expect(other.active == [0, 1, 2, 3])

        let restarted = ["b4", "b5", "b6"].map { TestStreamsMember(coordinator, $0, process: "b") }
        coordinator.settle(restarted + [other])
        #expect(restarted.flatMap(\.active).sorted() == before)
    }

    @Test func aShutdownSurvivesAFailoverAndEndsWithTheLastMember() {
        let members = coordinator.stableStreamsMembers("a", "b")
        members[0].leave(shutsDown: true)
        coordinator.changeLeader()
        #expect(members[1].beat() == .none && members[1].statuses == [.shutdownApplication])
        members[1].leave()
        #expect(coordinator.stableStreamsMembers("c")[0].statuses.isEmpty)
    }

    @Test func endpointsListWhatEachProcessServesAndAreSentOnlyAfterAChange() throws {
        coordinator.metadata.change { $0.standbys = 1 }
        let members = [("a1", 1), ("a2", 1), ("b", 2)].map { (id: String, port: UInt16) in
            let member = TestStreamsMember(coordinator, id, process: "p\(port)")
            member.port = port
            return member
        }
        coordinator.settle(members)
        #expect(members[0].last.response.partitionsByUserEndpoint == nil)
        members[0].beat { $0.endpointInformationEpoch = -1 }
        let entries = try #require(members[0].last.response.partitionsByUserEndpoint)
        try #require(entries.map(\.userEndpoint.port) == [1, 2])
        #expect(entries[1].activePartitions.flatMap(\.partitions) == members[2].active)
        #expect(entries[0].standbyPartitions.flatMap(\.partitions) == members[2].active)
        members[2].leave()
        members[0].beat()
        #expect(members[0].last.response.partitionsByUserEndpoint?.map(\.userEndpoint.port) == [1])
    }

    @Test func anOlderEpochCommitsOnlyTheTasksThatTheMemberHasHadSince() throws {
        let members = coordinator.stableStreamsMembers("a", "b")
        let (epoch, kept, gained) = (members[0].epoch, members[0].active, members[1].active)
        members[1].leave()
        coordinator.settle([members[0]])
        #expect(coordinator.commit(kept, member: "a", epoch: epoch) == ErrorCode.none)
        #expect(coordinator.commit(gained, member: "a", epoch: epoch) == .staleMemberEpoch)
        #expect(coordinator.commit(gained, member: "a", epoch: members[0].epoch) == ErrorCode.none)
        #expect(coordinator.commit(gained, member: "b", epoch: epoch) == .unknownMemberId)
    }
}
