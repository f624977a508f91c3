import Environment
import Foundation
import Testing

@testable import SeaweedMQ

@Suite struct ImportJSONTests {
    private func decode<Value: Decodable>(_ text: String) throws -> Value { try JSONDecoder().decode(Value.self, from: Data(text.utf8)) }

    @Test func aListingKeepsTheNanosecondsOfItsChunks() throws {
        let chunk = #"{"file_id":"1,016b981b47","size":700,"modified_ts_ns":1798692947734236713}"#
        let listing: ImportListingJSON = try decode(
            #"{"Entries":[{"FullPath":"/a/2026","chunks":[\#(chunk)]},{"FullPath":"/a/b"}],"ShouldDisplayLoadMore":false}"#)
        #expect(listing.files.map(\.name) == ["2026", "b"])
        #expect(listing.files[0].chunks == [ImportFile.Chunk(id: "1,016b981b47", size: 700, writtenAt: 1_798_692_947_734_236_713)])
        let empty: ImportListingJSON = try decode(#"{"Entries":null,"ShouldDisplayLoadMore":false}"#)
        #expect(empty.files.isEmpty)
    }

    @Test func partitionsAreNumberedByTheirRanges() throws {
        let second = #"{"partition":{"rangeStart":1260,"rangeStop":2520,"unixTimeNs":"1798692946359148568"}}"#
        let first = #"{"partition":{"rangeStop":1260,"unixTimeNs":"1798692946359148568"}}"#
        let topic: ImportTopicJSON = try decode(
            #"{"brokerPartitionAssignments":[\#(second),\#(first)],"retention":{"retentionSeconds":"60","enabled":true}}"#)
        let layout = try #require(topic.layout(in: "/t"))
        #expect(layout.directories == ["/t/v2026-12-31-04-55-46/0000-1260", "/t/v2026-12-31-04-55-46/1260-2520"])
        #expect(layout.retentionSeconds == 60)
        let typed: ImportTopicJSON = try decode(
            #"{"brokerPartitionAssignments":[\#(first)],"messageRecordType":{"fields":[{"name":"a"}]}}"#)
        #expect(layout.columns.isEmpty && typed.layout(in: "/t")?.columns == ["a"])
    }

    @Test func aListingHasTheOffsetsAndSourcesOfItsFiles() throws {
        let log = #"{"FullPath":"/a/1","Extended":{"offset_min":"AAAAAAAAAQA=","offset_max":"AAAAAAAAAQI=","empty":null}}"#
        let parquet = #"{"FullPath":"/a/1.parquet","Extended":{"sources":"WyIxIl0=","offset_min":"AQ=="}}"#
        let listing: ImportListingJSON = try decode(#"{"Entries":[\#(log),\#(parquet)],"ShouldDisplayLoadMore":false}"#)
        #expect(listing.files.map(\.claimedOffsets) == [256...258, nil])
        #expect(listing.files.map(\.sources) == [nil, ["1"]])
    }

    @Test func aListingSaysWhichFilesHaveNoPlainChunks() throws {
        let files = [
            #""FileSize":7,"Content":null,"chunks":[{"size":7,"is_compressed":true}]"#, #""FileSize":0"#,
            #""chunks":[{"size":7},{"size":7,"cipher_key":"AQ=="}]"#, #""chunks":[{"is_chunk_manifest":true}]"#, #""Content":"AQ==""#,
            #""FileSize":7"#,
        ]
        let entries = files.map { #"{"FullPath":"/a",\#($0)}"# }.joined(separator: ",")
        let listing: ImportListingJSON = try decode(#"{"Entries":[\#(entries)],"ShouldDisplayLoadMore":false}"#)
        #expect(listing.files.map(\.obstacle) == [nil, nil, .encrypted, .indirect, .indirect, .indirect])
    }

    @Test func aTopicHasItsTableAndItsLeaders() throws {
        let assignment = #"{"partition":{"ringSize":2520,"rangeStop":2520,"unixTimeNs":"7"},"leaderBroker":"mq:17777","epoch":"3"}"#
        let table = #"{"tableBucketArn":"arn","namespace":"shop","name":"history"}"#
        let topic: ImportTopicJSON = try decode(#"{"brokerPartitionAssignments":[\#(assignment)],"table":\#(table)}"#)
        #expect(topic.layout(in: "/t")?.table == "shop.history")
        #expect(topic.assignments.map(\.leaderBroker) == ["mq:17777"] && topic.assignments.map(\.partition.unixTimeNs) == [7])
        let plain: ImportTopicJSON = try decode(#"{"brokerPartitionAssignments":[\#(assignment)],"table":null}"#)
        #expect(plain.layout(in: "/t")?.table == nil)
    }

    @Test(arguments: [1, 2, 3, 11, 32, 50])
    func aDirectorysNameGivesItsPartition(count: Int) {
        let size = 2520 / count
        let names = (0..<count).map { "\($0 * size)-\($0 == count - 1 ? 2520 : ($0 + 1) * size)" }
        #expect(PartitionRange.numbered(names + ["0840-0840"]).map(\.number) == Array(0..<count))
        #expect(PartitionRange.numbered(["1680-2520"]).map(\.number) == [2])
    }

    @Test func aPositionInTimeIsNotTakenForAnOffset() throws {
        let text = #"{"type":"offset","value":4,"committed_at":1798692953093,"metadata":""}"#
        let stored: ImportCommitJSON = try decode(text)
        #expect(stored.commit.offset == 4)
        #expect(throws: DecodingError.self) { try decode(text.replacing("offset", with: "timestamp")) as ImportCommitJSON }
    }
}
