import ClusterMetadata
import KafkaRecords
import RecordLog
import Testing

@testable import Gateway

@Suite struct TopicPolicyTests {
    private func policy(_ configs: [String: String]) -> TopicRecordPolicy { TopicRecordPolicy(TopicSettings { configs[$0] }) }

    @Test func aLevelCountsForItsOwnCodecOnly() {
        #expect(policy(["compression.type": "gzip", "compression.gzip.level": "6"]).compression == .codec(.gzip, level: 6))
        #expect(policy(["compression.type": "gzip", "compression.gzip.level": "-1"]).compression == .codec(.gzip))
        #expect(policy(["compression.type": "zstd", "compression.zstd.level": "-5"]).compression == .codec(.zstd, level: -5))
        #expect(policy(["compression.type": "lz4", "compression.zstd.level": "19"]).compression == .codec(.lz4, level: 9))
        #expect(policy(["compression.gzip.level": "9"]).compression == .producer)
    }

    @Test func lowerModulesHaveTheDefaultsOfTheKeys() {
        #expect("\(policy([:]))" == "\(TopicRecordPolicy())")
        let (log, topic) = (LogConfiguration(), TopicSettings { _ in nil })
        #expect(log.segmentBytes == topic.segmentBytes && log.indexIntervalBytes == topic.indexIntervalBytes)
        #expect(log.segmentTime == .milliseconds(topic.segmentMilliseconds))
    }

    @Test func aRecordsSizeIsWhatTheTopicSays() {
        #expect(policy([:]).decompressedRecordBytesMax == TopicRecordPolicy().decompressedRecordBytesMax)
        #expect(policy(["max.decompressed.message.bytes": "512"]).decompressedRecordBytesMax == 512)
    }
}
