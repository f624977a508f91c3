import Foundation
package import KafkaClient
import KafkaRecords

extension KafkaClient {
    /// Adds the age of each partition's first unconsumed record, from its batch's timestamp. The age is 0 if there is no lag.
    package func addAges(to rows: [PartitionLag]) async throws(KafkaClientError) -> [PartitionLag] {
        var rows = rows
        let now = Int64(Date().timeIntervalSince1970 * 1000)
        for topic in Set(rows.map(\.topic)).sorted() {
            var offsets: [Int32: Int64] = [:]
            for row in rows where row.topic == topic && row.lag ?? 0 > 0 {
                offsets[row.partition] = max(row.committed ?? 0, row.logStart ?? 0)
            }
            // A fetch always returns the whole first batch, however small its limit.
            let found = offsets.isEmpty ? [:] : try await fetch(topic, from: offsets, wait: .zero, bytesMax: 1)
            for index in rows.indices where rows[index].topic == topic {
                if rows[index].lag == 0 { rows[index].ageMs = 0 }
                guard case .success(let records)? = found[rows[index].partition] else { continue }
                rows[index].ageMs = Self.time(of: records).map { max(0, now - $0) }
            }
        }
        return rows
    }

    /// Nil if the batch has no timestamp, or has a message format from before Kafka 0.11.
    private static func time(of records: FetchedRecords) -> Int64? {
        do throws(RecordsError) {
            let header = try RecordBatchHeader(parsing: records.bytes)
            return header.maxTimestamp >= 0 ? header.maxTimestamp : nil
        } catch {
            return nil
        }
    }
}
