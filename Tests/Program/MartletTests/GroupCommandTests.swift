import ArgumentParser
import KafkaMessages
import Testing

@testable import KafkaClient
@testable import ClusterTools
@testable import martlet

struct GroupCommandTests {
    private let a = TopicPartition("t", 0)
    private let b = TopicPartition("t", 1)

    @Test func lagIsNeverNegativeAndCountsOnlyWhatIsThere() {
        let committed = [a: GroupOffset(offset: 90), b: GroupOffset(offset: 10), TopicPartition("gone", 0): GroupOffset(offset: 5)]
        let rows = PartitionLag.rows(committed: committed, starts: [a: 0, b: 40], ends: [a: 80, b: 100], owners: [:])
        #expect(rows.map(\.topic) == ["gone", "t", "t"])
        #expect(rows.map(\.lag) == [nil, 0, 60])
        #expect(rows.map(\.lost) == [nil, nil, 30])
    }

    @Test func aPartitionWithAnOwnerAndNoCommitHasAnEstimatedLag() {
        let member = GroupDescription.Member(id: "m", clientID: "c", host: "/h", assignmentBytes: 0)
        let rows = PartitionLag.rows(committed: [:], starts: [a: 2, b: 4], ends: [a: 7, b: 4], owners: [a: member, b: member])
        #expect(
            rows == [
                PartitionLag(
                    topic: "t", partition: 0, logStart: 2, logEnd: 7, lag: 5, lagIsEstimate: true, member: "m", client: "c", host: "/h"),
                // Without records there is nothing to estimate.
                PartitionLag(topic: "t", partition: 1, logStart: 4, logEnd: 4, lag: 0, member: "m", client: "c", host: "/h"),
            ])
    }

    @Test(arguments: [
        (ResetTarget.earliest, [Int64(40), 0]), (.latest, [100, 80]), (.offset(60), [60, 60]), (.offset(10), [40, 10]),
        (.offset(500), [100, 80]), (.shift(-1000), [40, 0]), (.shift(5), [50, 15]), (.shift(.max), [100, 80]), (.shift(.min), [40, 0]),
        (.time(1), [70, 80]),
    ])
    func aResetStaysInsideOfThePartition(_ target: ResetTarget, _ expected: [Int64]) throws {
        let committed = [a: GroupOffset(offset: 45), b: GroupOffset(offset: 10)]
        let plan = try PlannedOffset.plan(
            [b, a], to: target, committed: committed, starts: [a: 40, b: 0], ends: [a: 100, b: 80], times: [a: 70, b: -1])
        #expect(plan.map(\.partition) == [0, 1])
        #expect(plan.map(\.new) == expected)
    }

    @Test func anImpossibleResetIsRejectedByName() {
        let error = #expect(throws: KafkaClientError.self) {
            _ = try PlannedOffset.plan([a], to: .shift(1), committed: [:], starts: [a: 0], ends: [a: 9])
        }
        #expect(error?.description.contains("t-0") == true)
        #expect(throws: KafkaClientError.self) { _ = try PlannedOffset.plan([a], to: .earliest, committed: [:], starts: [:], ends: [:]) }
    }

    @Test func anImportKnowsItsGroups() throws {
        let named = OffsetLine(group: "g", topic: "t", partition: 0, offset: 1)
        let bare = OffsetLine(topic: "t", partition: 0, offset: 1)
        let other = OffsetLine(group: "f", topic: "t", partition: 0, offset: 1)
        #expect(try ImportOffsets.groups(in: [named, other], named: nil).map(\.name) == ["f", "g"])
        #expect(try ImportOffsets.groups(in: [bare], named: "x").map(\.name) == ["x"])
        #expect(throws: KafkaClientError.self) { _ = try ImportOffsets.groups(in: [bare], named: nil) }
        #expect(throws: KafkaClientError.self) { _ = try ImportOffsets.groups(in: [named, other], named: "x") }
        #expect(throws: KafkaClientError.self) { _ = try ImportOffsets.groups(in: [], named: "x") }
    }

    @Test func topicsAreSelectedAsKafkasToolsWriteThem() {
        #expect(TopicSelection(argument: "t")?.partitions == nil)
        #expect(TopicSelection(argument: "t:0,2")?.partitions == [0, 2])
        for wrong in ["", ":0", "t:", "t:x", "t:0,", "t:-1"] { #expect(TopicSelection(argument: wrong) == nil) }
    }

    @Test(arguments: [
        ["g"], ["g", "--to-earliest"], ["g", "--topic", "t"], ["g", "--topic", "t", "--to-earliest", "--to-latest"],
        ["g", "--all-topics", "--topic", "t", "--to-latest"], ["g", "--from-file", "f", "--topic", "t"],
        ["g", "--topic", "t", "--to-datetime", "soon"], ["g", "--topic", "t", "--to-offset", "-1"],
        ["g", "--topic", "t", "--to-latest", "--execute", "--dry-run"],
    ])
    func aResetThatSaysTooLittleOrTooMuchIsRefused(_ arguments: [String]) {
        #expect(throws: (any Error).self) { _ = try ResetOffsets.parse(arguments) }
    }

    @Test func aResetIsADryRunByDefault() throws {
        #expect(try !ResetOffsets.parse(["g", "--topic", "t:1", "--shift-by", "-5"]).mode.execute)
        #expect(try ResetOffsets.parse(["g", "--all-topics", "--shift-by", "-5", "--execute"]).shiftBy == -5)
    }
}
