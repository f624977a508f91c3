import Browsing
import Foundation
import KafkaClient
import KafkaRecords

/// Writes a copy of a stored record, with the current time. The node reads the record again, so the copy is exact even if the page has
/// truncated it, and the viewer needs Read on its topic as well as Write on the target.
struct ResendRecord: ConsoleChange {
    var topic: String
    var partition: Int32
    var offset: Int64
    /// Distinguishes the record that was shown from one at the same offset of a recreated topic.
    var timestamp: Int64
    var target: String
    var targetPartition: Int32?

    func make(_ client: KafkaClient) async throws -> String {
        let source = "offset \(offset) of \(topic)-\(partition)"
        let count = Int32(max(1, try await client.topic(target).partitions.count))
        if let targetPartition, !(0..<count).contains(targetPartition) {
            throw ConsoleProblem(.badRequest, "there is no partition \(target)-\(targetPartition): the topic has \(count)")
        }
        var copy = RecordBatchBuilder()
        var chosen: Int32?
        try await RecordSearch(topic, client).withRecord(at: offset, in: partition) { record, headers in
            guard record.timestamp == timestamp else { return }
            try copy.append(key: record.key, value: record.value, timestamp: Int64(Date().timeIntervalSince1970 * 1000), headers: headers)
            // Without a key, or in its own topic, the record stays in the partition of the same number.
            let byKey = target == topic ? nil : record.key.map { Partitioner.partition(of: $0, count: count) }
            chosen = targetPartition ?? byKey ?? partition % count
        }
        guard let chosen else { throw ConsoleProblem(.notFound, "the record at \(source) no longer exists") }
        let place = try await client.produce(try copy.finish(), to: target, partition: chosen, timeout: .seconds(10))
        return "copied \(source) to \(target)-\(chosen) at offset \(place.baseOffset)"
    }
}
