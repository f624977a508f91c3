import Environment
import Testing

@testable import ClusterMetadata

@Suite struct DeltaTests {
    /// Who gets an image as a whole learns what those learnt who saw its commands.
    @Test(arguments: 1...20 as ClosedRange<UInt64>)
    func theDeltaOfTwoImagesMatchesTheCommandsBetweenThem(seed: UInt64) {
        var life = RandomOperations(seed: seed)
        for _ in 0..<30 {
            let old = life.image
            let oldGroups = Set(old.topics.values.flatMap { $0.partitions.map(\.group) })
            var reported = MetadataDelta()
            for _ in 0..<Int.random(in: 1...8, using: &life.random) {
                for command in life.next() {
                    reported.note(command, before: life.image)
                    life.image.replay(command)
                }
            }
            let seen = MetadataDelta(from: old, to: life.image)
            #expect(Set(seen.created.map(\.record.group)) == Set(reported.created.map(\.record.group)))
            #expect(seen.removed == reported.removed.filter(oldGroups.contains).sorted())
            // A setting may have been set and taken back.
            #expect(seen.topicsConfigured.isSubset(of: reported.topicsConfigured))
            #expect(reported.brokersConfigured || !seen.brokersConfigured)
            #expect(MetadataDelta(from: life.image, to: life.image).isEmpty)
        }
    }
}
