import KafkaMessages
import KafkaProtocol
import Testing

@testable import GroupCoordinator

/// To `String` the two are equal: é as one scalar, and as e with an accent.
private let (composed, decomposed) = ("caf\u{E9}", "cafe\u{301}")

/// Names that clients choose are told apart by their bytes.
@Suite struct NameTests {
    let coordinator = TestCoordinator()

    @Test func namesThatOnlyLookAlikeAreTwoGroups() {
        let one = TestMember(coordinator, group: composed)
        let other = TestMember(coordinator, group: decomposed, connection: 2)
        #expect(coordinator.stable([one]) == [[1]])
        #expect(coordinator.state(decomposed) == "Dead")
        #expect(coordinator.stable([other]) == [[1]])
        #expect(coordinator.committed.groups.count == 2)
        #expect(coordinator.describe(composed).members.map(\.memberId) == [one.id])
        #expect(coordinator.describe(decomposed).members.map(\.memberId) == [other.id])
        #expect(other.leave() == ErrorCode.none && coordinator.state(composed) == "Stable")
    }

    @Test func theirOffsetsAreTwo() throws {
        let host = OffsetsHost()
        try host.commit(composed, [("t", 0, 1)])
        try host.commit(decomposed, [("t", 0, 2)])
        #expect(try host.offsets(composed) == ["t-0: 1"])
        #expect(try host.offsets(decomposed) == ["t-0: 2"])
        #expect(host.differences == 0)
    }

    @Test func anIDThatOnlyLooksAlikeIsNoMembers() {
        let member = TestMember(coordinator, client: composed)
        coordinator.stable([member])
        #expect(member.id.hasPrefix(composed) && member.beat() == ErrorCode.none)
        let id = member.id
        member.id = decomposed + id.dropFirst(composed.count)
        #expect(member.id == id)
        #expect(member.beat() == .unknownMemberId && member.commitRefusal() == .unknownMemberId && member.leave() == .unknownMemberId)
        member.id = id
        #expect(member.beat() == ErrorCode.none)
    }

    @Test func instancesThatOnlyLookAlikeAreTwoMembers() {
        let one = TestMember(coordinator, instance: composed)
        let other = TestMember(coordinator, connection: 2, instance: decomposed)
        coordinator.stable([one, other])
        #expect(coordinator.describe("g").members.count == 2)
        #expect(one.beat() == ErrorCode.none && other.beat() == ErrorCode.none)
        other.instance = composed
        #expect(other.beat() == .fencedInstanceId)
    }

    @Test func protocolNamesMatchOnlyIfTheirBytesMatch() {
        let (one, other) = (TestMember(coordinator), TestMember(coordinator, connection: 2))
        one.protocols = [(composed, [1])]
        other.protocols = [(decomposed, [1])]
        coordinator.stable([one])
        #expect(other.sendJoin().value?.errorCode == .inconsistentGroupProtocol)
    }

    /// The client was authorized for the name that it sent, not for the topic K.
    @Test func theKelvinSignDoesNotFindTheOffsetsOfAnotherTopic() throws {
        let host = OffsetsHost()
        try host.commit("g", [("K", 0, 7)])
        #expect(try host.fetch("g", [("K", [0])]).topics.first?.partitions.first?.committedOffset == 7)
        #expect(try host.fetch("g", [("\u{212A}", [0])]).topics.first?.partitions.first?.committedOffset == -1)
        _ = try host.deleteOffsets("g", [("\u{212A}", [0])])
        #expect(try host.offsets("g") == ["K-0: 7"])
    }

    @Test func aMemberGetsTheMetadataOfExactlyTheChosenProtocol() {
        let (one, other) = (TestMember(coordinator), TestMember(coordinator, connection: 2))
        one.protocols = [(decomposed, [1]), (composed, [2])]
        other.protocols = [(composed, [3])]
        coordinator.stable([one, other])
        let metadata: [[UInt8]] = coordinator.describe("g").members.map { Array($0.memberMetadata.readableBytesView) }
        let sorted = metadata.sorted { $0.lexicographicallyPrecedes($1) }
        #expect(sorted == [[2], [3]])
    }
}
