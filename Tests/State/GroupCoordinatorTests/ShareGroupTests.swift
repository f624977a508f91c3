import Coordination
import Environment
import KafkaMessages
import KafkaProtocol
import Testing

@testable import GroupCoordinator

struct ShareGroupTests {
    private let host: TestCoordinator
    private let client = GroupClient(connection: ConnectionID(core: 1, serial: 1), clientID: "worker", host: "/127.0.0.1")

    init() { self.init(bytesMax: .max) }

    private init(bytesMax: Int) {
        host = TestCoordinator(bytesMax: bytesMax)
        host.metadata.create("t", partitions: 3)
    }

    @discardableResult
    private func heartbeat(_ id: String, epoch: Int32 = 0, followsRecovery: Bool = false) throws -> ShareGroupHeartbeatResponse {
        var request = ShareGroupHeartbeatRequest.with { ($0.groupId, $0.memberId, $0.memberEpoch) = ("g", id, epoch) }
        (request.rackId, request.subscribedTopicNames) = (nil, epoch == 0 ? ["t"] : nil)
        let answer = Answer<ShareGroupHeartbeatResponse>()
        host.perform { $0.share.heartbeats.heartbeat(request, from: client, followsRecovery: followsRecovery, reply: answer.reply, &$1) }
        return try #require(answer.value)
    }

    private func partitions(of id: String) throws -> [Int32]? { try heartbeat(id).assignment?.topicPartitions.flatMap(\.partitions) }

    /// The leaders respond to the jobs.
    @discardableResult private func respond(failing: [Int32: ErrorCode] = [:]) -> [ShareStateJob] {
        host.advance(.zero)
        let jobs = host.shareJobs
        host.shareJobs = []
        for job in jobs { host.logic.share.keeper.finished(job, job.steps.map { failing[$0.partition.partition] ?? .none }, at: host.now) }
        host.advance(.zero)
        return jobs
    }

    private func start(_ ids: String...) throws {
        for id in ids { try heartbeat(id) }
        respond()
        for id in ids { try heartbeat(id) }
    }

    private func delete() -> Answer<ErrorCode> {
        let answer = Answer<ErrorCode>()
        host.perform { $0.delete("g", reply: answer.reply, &$1) }
        return answer
    }

    private func reset(to offset: Int64) throws -> Answer<ShareAdminResult> {
        let (topic, answer) = (try #require(host.metadata.catalog.topics["t"]), Answer<ShareAdminResult>())
        let offsets = [GroupTopicPartition(topic: topic.id, partition: 1): offset]
        host.perform { $0.share.keeper.reset("g", to: offsets, in: [topic], from: client, reply: answer.reply, &$1) }
        return answer
    }

    @Test func aPartitionIsAssignedOnceItsLeaderHasTheState() throws {
        #expect(try partitions(of: "a") == [])
        respond(failing: [1: .coordinatorNotAvailable])
        #expect(try partitions(of: "a") == [0, 2])
        host.advance(.seconds(1))
        #expect(respond().flatMap(\.steps).map(\.partition.partition) == [1])
        #expect(try partitions(of: "a") == [0, 1, 2])
    }

    @Test func addedPartitionsStartAtTheirFirstRecordAndARecreatedTopicStartsAnew() throws {
        try start("a")
        host.metadata.change { $0.topics["t"]?.partitionCount = 4 }
        try heartbeat("a")
        #expect(respond().flatMap(\.steps).map(\.action) == [.initialize(startOffset: 0)])
        host.metadata.create("t", partitions: 1)
        #expect(try partitions(of: "a") == [])
        #expect(respond().flatMap(\.steps).map(\.action) == [.initialize(startOffset: -1)])
        #expect(host.logic.share.reporter.topics(of: "g")?.count == 1)
    }

    @Test(arguments: [false, true]) func stateThatAPartitionHasLostStartsAtItsFirstRecord(rejoins: Bool) throws {
        try heartbeat("a")
        let created: [ShareStateJob.Action] = respond().flatMap(\.steps).map(\.action)
        #expect(created == Array(repeating: .initialize(startOffset: -1), count: 3))
        if rejoins { try heartbeat("a", epoch: -1) } else { host.changeLeader() }
        try heartbeat("a")
        let audited: [ShareStateJob.Action] = respond().flatMap(\.steps).map(\.action)
        #expect(audited == Array(repeating: .initialize(startOffset: 0), count: 3))
    }

    @Test func aHeartbeatAfterARecoveryRecreatesLostStateWithoutWaitingForTheRegularAudit() throws {
        try start("a")
        host.advance(.seconds(3))
        try heartbeat("a")
        #expect(respond().isEmpty)
        try heartbeat("a", followsRecovery: true)
        let audited: [ShareStateJob.Action] = respond().flatMap(\.steps).map(\.action)
        #expect(audited == Array(repeating: .initialize(startOffset: 0), count: 3))
        try heartbeat("a", followsRecovery: true)
        #expect(respond().isEmpty, "the heartbeats of many members share one audit")
    }

    @Test(arguments: [false, true]) func anEmptyGroupGetsStateInAddedPartitions(changesLeader: Bool) throws {
        try start("a")
        try heartbeat("a", epoch: -1)
        if changesLeader { host.changeLeader() }
        host.metadata.change { $0.topics["t"]?.partitionCount = 4 }
        host.advance(.seconds(11))
        #expect(respond(failing: [3: .coordinatorNotAvailable]).count == 1)
        host.advance(.seconds(11))
        #expect(respond().flatMap(\.steps).map(\.action) == [.initialize(startOffset: 0)])
        #expect(host.logic.share.reporter.topics(of: "g")?.first?.partitionCount == 4)
        host.advance(.seconds(11))
        #expect(respond().isEmpty)
    }

    @Test func anOlderEpochGetsTheAssignmentAgainAndANewerOneIsFenced() throws {
        try start("a")
        #expect(try heartbeat("a", epoch: 3).assignment == nil)
        #expect(try heartbeat("a", epoch: 2).assignment?.topicPartitions.count == 1)
        #expect(try heartbeat("a", epoch: 4).errorCode == .fencedMemberEpoch)
        #expect(try heartbeat("b", epoch: 3).errorCode == .unknownMemberId)
    }

    @Test func aNewEpochBringsNoUnchangedAssignmentUnlessTheCoordinatorIsNew() throws {
        try start("a")
        try heartbeat("b")
        let response = try heartbeat("a", epoch: 3)
        #expect(response.memberEpoch == 4 && response.assignment == nil)
        host.changeLeader()
        #expect(try heartbeat("a", epoch: 3).assignment != nil)
    }

    @Test func noPartitionDependsOnOneMember() throws {
        try start("a", "b", "c")
        #expect(try ["a", "b", "c"].flatMap { try partitions(of: $0) ?? [] }.sorted() == [0, 0, 1, 1, 2, 2])
    }

    @Test func othersCoverAnUnresponsiveMemberLongBeforeItsSessionEnds() throws {
        host.metadata.change { $0.partitionMembersMin = 1 }
        try start("a", "b")
        var counts: [Int?] = []
        for _ in 0..<3 {
            host.advance(.seconds(5))
            counts.append(try partitions(of: "a")?.count)
        }
        #expect(counts == [2, 2, 3])
        #expect(try partitions(of: "b")?.count == 1 && partitions(of: "a")?.count == 2)
        host.advance(.seconds(46))
        #expect(host.logic.share.reporter.describe("g").groupState == "Empty")
    }

    @Test func aDeadClientIsRemovedWithinSeconds() throws {
        try start("a")
        host.perform { $0.disconnected(client.connection, member: "a", of: "g", closedAt: host.now, isGone: true, &$1) }
        host.advance(.seconds(9))
        #expect(host.logic.share.reporter.describe("g").members.isEmpty)
    }

    @Test func aNewCoordinatorKeepsTheAssignmentEvenWithOlderMetadata() throws {
        try start("a", "b", "c")
        let epoch = try heartbeat("a").memberEpoch
        host.metadata.catalog = TestCatalog()
        host.changeLeader()
        respond()
        let response = try heartbeat("a", epoch: epoch)
        #expect(response.memberEpoch == epoch && response.assignment == nil)
    }

    @Test(arguments: [(2, 47), (50, 65)]) func afterTheFirstMemberReachesANewCoordinatorTheOthersHaveOneSessionTimeout(
        reconnectsAt: Int, removedAt: Int
    ) throws {
        try start("a", "dead")
        let epoch = try heartbeat("a").memberEpoch
        host.changeLeader(isSilent: true)
        host.advance(.seconds(reconnectsAt))
        for _ in reconnectsAt..<removedAt {
            #expect(try heartbeat("a", epoch: epoch).errorCode == .none)
            #expect(host.logic.share.reporter.describe("g").members.count == 2)
            host.advance(.seconds(1))
        }
        #expect(host.logic.share.reporter.describe("g").members.map(\.memberId) == ["a"])
    }

    @Test func aGroupIsDeletedOnlyAfterItsStateAndANewCoordinatorGoesOn() throws {
        try start("a")
        #expect(delete().value == .nonEmptyGroup)
        try heartbeat("a", epoch: -1)
        let failed = delete()
        respond(failing: [2: .coordinatorNotAvailable])
        #expect(failed.value == .coordinatorNotAvailable)
        host.changeLeader()
        let resumed = try #require(respond().first)
        #expect(resumed.steps.map(\.action) == [.delete, .delete, .delete])
        let deleted = delete()
        respond()
        #expect(deleted.value == ErrorCode.none && host.committed.groups.isEmpty && host.logic.state.memory.shard.bytes == 0)
        try heartbeat("a")
        #expect(try #require(respond().first).stateEpoch > resumed.stateEpoch)
    }

    @Test func noMemberJoinsDuringAResetAndTheResetOffsetIsKept() throws {
        let answer = try reset(to: 7)
        #expect(try heartbeat("a").errorCode == .coordinatorLoadInProgress && answer.isOpen)
        #expect(respond().flatMap(\.steps).map(\.action) == [.reset(startOffset: 7)])
        #expect(answer.value?.partitions.values.map(\.isNone) == [true])
        #expect(try partitions(of: "a") == [1])
        #expect(try reset(to: 0).value?.code == .nonEmptyGroup)
    }

    @Test func aResetWhoseJobIsLostStillGetsAResponse() throws {
        let lost = try reset(to: 7)
        host.advance(.seconds(16))
        #expect(lost.value?.partitions.values.first == .coordinatorNotAvailable)
        let interrupted = try reset(to: 7)
        host.changeLeader()
        #expect(interrupted.result == .failure(.outcomeUnknown))
    }

    @Test func limitsAreReportedToTheMember() throws {
        host.metadata.change { $0.settings.membersMax = 1 }
        try heartbeat("a")
        #expect(try heartbeat("b").errorCode == .groupMaxSizeReached)
        respond(failing: [0: .groupMaxSizeReached, 1: .groupMaxSizeReached, 2: .groupMaxSizeReached])
        #expect(try heartbeat("a", epoch: 2).errorMessage?.hasPrefix("Topic t has no room") == true)
        let small = Self(bytesMax: 1000)
        #expect(try small.heartbeat("a").errorCode == .coordinatorLoadInProgress && small.host.log.isEmpty)
    }

    @Test func anEmptyGroupNeverExpires() throws {
        try start("a")
        host.advance(.seconds(8 * 86_400))
        #expect(host.logic.share.reporter.topics(of: "g")?.map(\.name) == ["t"])
    }

    @Test func recordsAndImagesRoundTripAndTruncatedOnesAreRejected() throws {
        try start("a", "b", "c")
        try heartbeat("c", epoch: -1)
        host.metadata.create("t", partitions: 2)
        try heartbeat("a")
        respond(failing: [1: .coordinatorNotAvailable])
        try heartbeat("a")
        for record in host.log {
            var writer = EntryWriter(featureLevel: .shareGroups)
            record.encode(into: &writer)
            var reader = EntryReader(writer.buffer)
            #expect(try GroupRecord(from: &reader) == record)
        }
        var writer = EntryWriter(featureLevel: .shareGroups)
        host.committed.encode(into: &writer)
        var reader = EntryReader(writer.buffer)
        #expect(try GroupsImage(from: &reader) == host.committed)
        for length in 0..<writer.buffer.readableBytes {
            var short = EntryReader(try #require(writer.buffer.getSlice(at: 0, length: length)))
            #expect(throws: EntryCodingError.self) { try GroupsImage(from: &short) }
        }
    }
}
