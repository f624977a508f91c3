import Environment
import Testing

@testable import ClusterMetadata

struct DeletionProtectionTests {
    private let protected = ["deletion.protection.enable": "true"]

    @Test func theOffsetsTopicCannotBeProtectedBecauseANodeSettingDeletesIt() {
        #expect(DeletionProtection.problem(with: protected, of: OffsetsTopic.name, after: [:]) != nil)
    }
}
