import Environment
import Testing

@Suite struct PartitionLimitTests {
    @Test func theOpenFileLimitAppliesOnlyWhileANodeMayKeepAllFilesOpen() {
        var limits = MetadataLimits()
        limits.processFilesMax = 20_000
        #expect(limits.partitionLimit(at: .filesOnDemand).count == 200_000)
        #expect(limits.refusal(ofPartitions: 1, beside: 200_000, at: .filesOnDemand).contains("limits.metadata.partitions-max"))
        #expect(limits.refusal(ofPartitions: 10_001, beside: 0, at: .filesOnDemand).contains("partitions-per-request-max"))
        #expect(limits.partitionLimit(at: FeatureLevel(9)).count == 10_000)
        #expect(limits.refusal(ofPartitions: 1, beside: 10_000, at: FeatureLevel(9)).contains("open file limit of 20000"))
        limits.isEphemeral = true
        #expect(limits.partitionLimit(at: .filesOnDemand).count == 2500)
    }
}
