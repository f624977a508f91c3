import Environment
import Testing

@testable import ClusterMetadata

@Suite struct DeltaTests {
    /// Who gets an image as a whole learns what those learnt who saw its commands.
    @Test(arguments: 1...20 as ClosedRange<UInt64>)
    func twoImagesTellWhatTheCommandsBetweenThemTold(seed: UInt64) {
        var life = RandomLife(seed: seed)
        for _ in 0..<30 {
            let old = life.image
            let oldGroups = Set(old.topics.values.flatMap { $0.partitions.map(\.group) })
            var told = MetadataDelta()
            for _ in 0..<Int.random(in: 1...8, using: &life.random) {
                for command in life.next() {
                    told.note(command, before: life.image)
                    life.image.replay(command)
                }
            }
            let seen = MetadataDelta(from: old, to: life.image)
            #expect(Set(seen.created.map(\.record.group)) == Set(told.created.map(\.record.group)))
            #expect(seen.removed == told.removed.filter(oldGroups.contains).sorted())
            // A setting may have been set and taken back.
            #expect(seen.topicsConfigured.isSubset(of: told.topicsConfigured))
            #expect(told.brokersConfigured || !seen.brokersConfigured)
            #expect(MetadataDelta(from: life.image, to: life.image).isEmpty)
        }
    }
}
