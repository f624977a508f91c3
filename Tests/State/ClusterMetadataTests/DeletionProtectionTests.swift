import Environment
import Testing

@testable import ClusterMetadata

struct DeletionProtectionTests {
    private let protected = ["deletion.protection.enable": "true"]

    @Test func theSettingWaitsUntilEveryNodeEnforcesIt() {
        #expect(TopicConfigs.problem(together: protected, in: MetadataImage()) != nil)
        #expect(DeletionProtection.problem(with: protected, of: nil, after: [:], at: FeatureLevel.deletionProtection.previous) != nil)
        #expect(DeletionProtection.problem(with: protected, of: nil, after: [:], at: .deletionProtection) == nil)
    }

    @Test func theOffsetsTopicCannotBeProtectedBecauseANodeSettingDeletesIt() {
        #expect(DeletionProtection.problem(with: protected, of: OffsetsTopic.name, after: [:], at: .deletionProtection) != nil)
    }
}
