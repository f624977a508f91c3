import Environment
import Testing

@testable import GroupCoordinator

/// Many offsets at once make the same table as one after another.
@Suite struct ManyOffsetsTests {
    private func change(_ topic: Int, _ partition: Int32, _ offset: Int64) -> GroupRecord.OffsetChange {
        GroupRecord.OffsetChange(
            GroupPartition(topic: "topic-\(topic)", partition: partition),
            CommittedOffset(offset: offset, leaderEpoch: 0, metadata: "", committedAt: WallTime(milliseconds: offset), expiresAt: nil))
    }

    @Test(arguments: UInt64(1)...20) func manyAtOnceAreTheSameAsOneByOne(seed: UInt64) {
        var random = SeededRandom(seed: seed)
        var (together, single) = (OffsetTable(), OffsetTable())
        for round in 0..<20 {
            let changes = (0..<Int.random(in: 0...80, using: &random)).map { number in
                change(.random(in: 0..<12, using: &random), .random(in: 0..<20, using: &random), Int64(100 * round + number))
            }
            together.set(changes)
            for change in changes { single.set(change.partition, change.offset) }
            #expect(together == single)
            let gone = (0..<Int.random(in: 0...60, using: &random)).map { _ in
                GroupPartition(topic: "topic-\(Int.random(in: 0..<14, using: &random))", partition: .random(in: 0..<20, using: &random))
            }
            together.remove(gone)
            for partition in gone { single.remove(partition) }
            #expect(together == single)
        }
        #expect(together.topics.map(\.name) == together.topics.map(\.name).sorted())
    }
}
