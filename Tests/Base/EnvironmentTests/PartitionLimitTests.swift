import Environment
import Testing

@Suite struct PartitionLimitTests {
    @Test func theOpenFileLimitAppliesOnlyToAnEphemeralNode() {
        var limits = MetadataLimits()
        limits.processFilesMax = 20_000
        #expect(limits.partitionLimit.count == 200_000)
        #expect(limits.refusal(ofPartitions: 1, beside: 200_000).contains("limits.metadata.partitions-max"))
        #expect(limits.refusal(ofPartitions: 10_001, beside: 0).contains("partitions-per-request-max"))
        limits.isEphemeral = true
        #expect(limits.partitionLimit.count == 2500)
    }
}
