import Coordination
import Environment
import KafkaMessages
import KafkaProtocol
import NIOCore
import Testing

@testable import GroupCoordinator

/// Members of streams groups that have instance ids, as in Kafka 4.4.
struct StaticStreamsMemberTests {
    private let coordinator = TestCoordinator.forStreams()

    init() { coordinator.featureLevel = .staticStreamsMembers }

    /// The first letter of the member id names the instance, and by default its process.
    private func member(_ id: String, process: String? = nil) -> TestStreamsMember {
        let member = TestStreamsMember(coordinator, id, process: process ?? String(id.prefix(1)))
        member.instance = String(id.prefix(1))
        return member
    }

    private func stablePair() -> (TestStreamsMember, TestStreamsMember) {
        let (a, b) = (member("a1"), member("b1"))
        coordinator.settle([a, b])
        return (a, b)
    }

    private var described: [StreamsGroupDescribeResponse.Member] { coordinator.logic.streams.reporter.describe("g").members }

    @Test(arguments: [false, true])
    func aRestartMovesNoTaskAndStartsNoEpoch(failsOver: Bool) {
        let (a, b) = stablePair()
        let (tasks, epoch) = (a.active, b.epoch)
        #expect(a.stop() == .none && a.last.response.memberEpoch == -2)
        if failsOver { coordinator.changeLeader() }
        coordinator.advance(.seconds(30))
        coordinator.settle([b])
        #expect(b.active.count == 2 && coordinator.streamsGroup?.state == .reconciling)
        #expect(described.map(\.instanceId) == ["a", "b"] && described.map(\.memberEpoch) == [-2, epoch])

        let successor = member("a2")
        successor.port = 8080
        #expect(successor.beat() == .none && successor.told.map(\.partition).sorted() == tasks && successor.epoch == epoch)
        #expect(coordinator.streamsGroup?.state == .stable && described.map(\.memberId) == ["a2", "b1"])
        #expect(b.beat() == .none && b.last.response.partitionsByUserEndpoint?.map(\.userEndpoint.port) == [8080])
        #expect(coordinator.commit(tasks, member: "a2", epoch: epoch) == ErrorCode.none)
        a.epoch = epoch
        #expect(a.beat() == .fencedInstanceId && a.leave() == .fencedInstanceId)
    }

    @Test func aMemberThatIsAwayIsFencedUntilItJoinsAgain() {
        let (a, b) = stablePair()
        a.stop()
        a.epoch = b.epoch
        #expect(a.beat() == .fencedMemberEpoch && coordinator.commit(a.active, member: "a1", epoch: b.epoch) == .staleMemberEpoch)
        let restarted = member("a1")
        #expect(restarted.beat() == .none && restarted.told == a.told && coordinator.streamsGroup?.state == .stable)
    }

    @Test func theTasksMoveWhenTheSessionEndsOrTheMemberLeavesForGood() {
        let (a, b) = stablePair()
        a.stop()
        for _ in 0..<2 {
            coordinator.advance(.seconds(30))
            coordinator.settle([b])
        }
        #expect(b.active == [0, 1, 2, 3])
        #expect(b.leave() == .none && coordinator.streamsGroup?.state == .empty)
    }

    @Test func whatAStoppedMemberHadToRevokeIsFree() {
        let (a, b) = (member("a1"), member("b1"))
        coordinator.settle([a])
        b.beat()
        a.beat()
        #expect(a.told.count == 2 && b.beat() == .none && b.told.isEmpty)
        a.stop()
        #expect(b.beat() == .none && b.told.count == 2 && b.told.isDisjoint(with: a.told))
    }

    @Test func aLivingMemberKeepsItsInstanceIDAndMayJoinAgain() {
        let (a, _) = stablePair()
        let rival = member("a2")
        #expect(rival.beat() == .coordinatorLoadInProgress)
        coordinator.advance(.seconds(1))
        #expect(a.beat() == .none && rival.beat() == .unreleasedInstanceId)
        let impostor = member("b1")
        impostor.instance = "a"
        #expect(impostor.beat() == .unreleasedInstanceId && member("a1").beat() == .none)
    }

    @Test(arguments: [false, true])
    func aCrashedMemberKeepsItsTasksForItsSuccessor(failsOver: Bool) {
        let (a, b) = stablePair()
        if failsOver { coordinator.changeLeader() }
        coordinator.settle([a, b])
        let now = coordinator.now
        coordinator.logic.connectionClosed(a.client.connection, member: a.id, of: "g", at: now, isProxied: false)
        coordinator.perform { $0.disconnected(a.client.connection, member: a.id, of: "g", closedAt: now, isGone: true, &$1) }
        let successor = member("a2")
        #expect(successor.beat() == .coordinatorLoadInProgress)
        for _ in 0..<20 {
            coordinator.advance(.seconds(1))
            b.beat()
        }
        #expect(b.told.count == 2 && successor.beat() == .none && successor.told == a.told && successor.epoch == a.epoch)
    }

    @Test func aSuccessorNeedsNoPlaceOfItsOwn() {
        let (a, _) = stablePair()
        coordinator.metadata.change { $0.settings.membersMax = 2 }
        a.stop()
        #expect(member("c1").beat() == .groupMaxSizeReached && member("a2").beat() == .none)
    }

    @Test func aSuccessorInheritsNoTaskThatItsProcessAlreadyHas() {
        coordinator.metadata.change { $0.standbys = 1 }
        let (a, b) = stablePair()
        #expect(a.running.count == 4 && b.running.count == 4)
        a.stop()
        let successor = member("a2", process: "b")
        #expect(successor.beat() == .none && successor.told.isEmpty && successor.epoch > b.epoch)
        coordinator.settle([successor, b])
        #expect(successor.running.count == 2 && b.running.count == 2 && coordinator.streamsGroup?.state == .stable)
    }

    @Test func aShutdownEndsWhenAllMembersHaveStopped() {
        let (a, b) = stablePair()
        a.stop(shutsDown: true)
        #expect(b.beat() == .none && b.statuses == [.shutdownApplication])
        b.stop()
        // The response to the first request was lost.
        a.stop(shutsDown: true)
        let successor = member("a2")
        #expect(successor.beat() == .none && successor.statuses.isEmpty)
    }

    @Test func anInstanceIDMustBeKnownAndNotBlank() {
        let (a, _) = stablePair()
        #expect(a.beat { $0.instanceId = "z" } == .unknownMemberId && a.beat { $0.instanceId = " " } == .invalidRequest)
        #expect(a.beat { ($0.instanceId, $0.memberEpoch) = (nil, -2) } == .invalidRequest)
    }

    @Test func nothingIsLoggedBelowTheFeatureLevel() {
        coordinator.featureLevel = FeatureLevel.staticStreamsMembers.previous
        let a = member("a1")
        #expect(a.beat() == .invalidRequest && a.last.response.errorMessage?.contains("--finalize") == true && coordinator.log.isEmpty)
        #expect(coordinator.stableStreamsMembers("b")[0].active.count == 4 && coordinator.committed.featureLevel == .streamsGroups)
    }

    @Test func aCoordinatorWithOlderMetadataKeepsInstanceIDs() throws {
        let (a, _) = stablePair()
        coordinator.featureLevel = FeatureLevel.staticStreamsMembers.previous
        coordinator.changeLeader()
        #expect(a.stop() == .none && member("a2").beat() == .none && member("c1").beat() == .none)
        for record in coordinator.log {
            var writer = EntryWriter(featureLevel: coordinator.featureLevel)
            record.encode(into: &writer)
            #expect(try GroupRecord(encoded: writer.buffer) == record)
        }
    }

    @Test func aMemberKeepsTheBytesOfEachVersion() throws {
        let former: [UInt8] = [15, 7, 1, 0x67, 2, 1, 0x6D, 1, 0x70, 0, 0, 0, 0, 0, 0, 0]
        var info = StreamsMemberInfo(processID: "p")
        var writer = EntryWriter(featureLevel: FeatureLevel.staticStreamsMembers.previous)
        GroupRecord(group: "g", .streams(.member("m", info))).encode(into: &writer)
        #expect(Array(buffer: writer.buffer) == former)
        info.instanceID = "i"
        let current: [UInt8] = [15, 8, 1, 0x67, 2, 1, 0x6D, 1, 0x70, 0, 0, 0, 0, 0, 0, 0, 2, 0x69]
        #expect(Array(buffer: GroupRecord(group: "g", .streams(.member("m", info))).encoded) == current)
    }
}
