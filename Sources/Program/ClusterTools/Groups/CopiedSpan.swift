import Foundation
import KafkaClient
import NIOCore

/// A range of another cluster's partition that `scripts/copy-records` has copied completely. See docs/reference/formats.md.
struct CopiedSpan: Decodable, Equatable {
    /// The topic that holds the spans, in its only partition.
    static let topicName = "martlet-copy-offsets"

    var topic: String
    var partition: Int32
    var sourceCluster: String
    var sourceTopicId: String
    /// The cluster id, if the server has no topic ids.
    var targetTopicId: String
    var sourceStart: Int64
    var sourceEnd: Int64
    var targetStart: Int64
    /// Each has the source offset, the target offset and the count of records that are consecutive in both clusters. Sorted.
    var runs: [[Int64]]

    var place: TopicPartition { TopicPartition(topic, partition) }

    /// Nil if the bytes are no valid span.
    static func read(_ value: Data) -> CopiedSpan? {
        let span: CopiedSpan
        do { span = try JSONDecoder().decode(CopiedSpan.self, from: value) } catch { return nil }
        // The bound keeps sums from overflowing.
        let numbers = [span.sourceStart, span.sourceEnd, span.targetStart] + span.runs.joined()
        guard numbers.allSatisfy((0..<Int64.max / 2).contains), span.runs.allSatisfy({ $0.count == 3 }) else { return nil }
        return span.sourceStart <= span.sourceEnd ? span : nil
    }

    /// The offset after the copy of the last record before `offset`; nil if the span does not cover it.
    func translate(_ offset: Int64) -> Int64? {
        guard (sourceStart...sourceEnd).contains(offset) else { return nil }
        guard let run = runs.last(where: { $0[0] < offset }) else { return targetStart }
        return run[1] + min(run[2], offset - run[0])
    }

    /// Passes each span of the given topics to `body`. Until compaction, earlier versions of a span appear too, which cover less.
    static func forEach(of topics: Set<String>, _ client: KafkaClient, _ body: (CopiedSpan) -> Void) async throws(KafkaClientError) {
        let place = TopicPartition(topicName, 0)
        guard let end = try await client.offsets(of: .latest, in: [place])[place], end > 0 else { return }
        var options = ConsumerOptions()
        options.readsCommitted = false
        options.retryTimeout = client.options.retryTimeout
        let consumer = try KafkaConsumer(client, partitions: [place], options: options)
        do throws(KafkaClientError) {
            while await consumer.positions[place] ?? 0 < end {
                for record in try await consumer.poll() {
                    let key = record.key.map { String(buffer: $0) }?.split(separator: "/") ?? []
                    guard key.count > 1, topics.contains(String(key[0])), let value = record.value else { continue }
                    guard let span = read(Data(value.readableBytesView)) else {
                        throw .invalid("offset \(record.offset) of topic \(topicName) was not written by `copy-records`")
                    }
                    body(span)
                }
            }
        } catch {
            await consumer.close()
            throw error
        }
        await consumer.close()
    }
}
