import Environment
import Testing

struct FormatVersionsTests {
    @Test func theNewestVersionThatHadComeByALevelIsWritten() {
        let versions = FormatVersions(since: FeatureLevel(1), FeatureLevel(1), FeatureLevel(3))
        #expect([1, 2, 3, 4, .max].map { versions.written(at: FeatureLevel($0)) } == [2, 2, 3, 3, 3])
        // Nothing below 1 is a level; what is written then is readable all the same.
        #expect(versions.written(at: FeatureLevel(0)) == 1)
    }

    @Test func everyVersionThatWasEverWrittenIsReadAndNoOther() {
        let versions = FormatVersions(since: FeatureLevel(1), FeatureLevel(1), FeatureLevel(3))
        #expect([-1, 0, 1, 2, 3, 4].map { versions.level(of: $0)?.rawValue } == [nil, nil, 1, 1, 3, nil])
    }
}
