import KafkaMessages
import KafkaProtocol
import KafkaRecords
import NIOCore

/// A record that a ``KafkaShareConsumer`` has acquired. It also has the properties of a ``ConsumerRecord``.
@dynamicMemberLookup
public struct ShareRecord: Sendable {
    public let record: ConsumerRecord
    /// 1 for the first delivery.
    public let deliveryCount: Int
    let place: TopicIDPartition
    /// The number of the session that holds the lock.
    let session: Int

    public subscript<Value>(dynamicMember property: KeyPath<ConsumerRecord, Value>) -> Value { record[keyPath: property] }
}

/// What a worker reports about a record.
public enum AcknowledgeType: Int8, Sendable, CaseIterable {
    /// The record is processed.
    case accept = 1
    /// The record is to be delivered again, up to the group's delivery limit.
    case release = 2
    /// The record cannot be processed. It becomes a dead letter if the group has a dead-letter topic.
    case reject = 3
    /// The worker needs more time, so the lock starts again (KIP-1222). Commit to send this.
    case renew = 4
}

/// A partition as the requests of share groups name it.
struct TopicIDPartition: Hashable, Comparable, Sendable {
    let topic: KafkaUUID
    let index: Int32

    static func < (a: Self, b: Self) -> Bool { a.topic == b.topic ? a.index < b.index : a.topic < b.topic }
}

/// Consecutive offsets with the same acknowledgement.
struct AcknowledgedRun: Equatable, Sendable {
    var first: Int64
    var last: Int64
    /// Nil for a gap: offsets that were acquired, but have no record.
    var type: AcknowledgeType?

    /// The runs as a request needs them: in order, and without overlaps. A record's latest acknowledgement counts.
    static func merged(_ runs: [Self]) -> [Self] {
        let sorted = runs.sorted { $0.first < $1.first }
        var merged: [Self] = []
        for (index, run) in sorted.enumerated() where index + 1 == sorted.count || sorted[index + 1].first != run.first {
            if let previous = merged.last, previous.type == run.type, previous.last >= run.first - 1 {
                merged[merged.count - 1].last = max(previous.last, run.last)
            } else {
                merged.append(run)
            }
        }
        return merged
    }
}

/// The acquired records of one partition in a ShareFetch response. Its batches may also contain records of other members.
struct AcquiredBatches {
    private static let batchBytesMax = 128 << 20

    private(set) var records: [ShareRecord] = []
    /// Gaps, and releases of the records that could not be read.
    private(set) var skipped: [AcknowledgedRun] = []
    private(set) var failure: KafkaClientError?
    /// The acquired offsets that are not accounted for yet.
    private var ranges: ArraySlice<ShareFetchResponse.AcquiredRecord>

    init(_ data: ShareFetchResponse.Partition, of partition: TopicPartition, at place: TopicIDPartition, session: Int) {
        ranges = data.acquiredRecords.filter { $0.firstOffset <= $0.lastOffset }.sorted { $0.firstOffset < $1.firstOffset }[...]
        do throws(RecordsError) {
            for batch in try RecordBatch.all(in: data.records ?? ByteBuffer()) {
                guard let next = ranges.first, next.firstOffset <= batch.header.lastOffset else { continue }
                guard batch.hasValidChecksum else { throw .invalid("a batch fails its checksum") }
                if batch.header.isControl { continue }
                let hasLogAppendTime = batch.header.timestampType == .logAppendTime
                for found in try batch.records(limit: Self.batchBytesMax) {
                    guard let count = take(found.offset) else { continue }
                    let record = ConsumerRecord(
                        partition: partition, offset: found.offset, timestamp: found.timestamp, key: found.key, value: found.value,
                        headers: found.headers, hasLogAppendTime: hasLogAppendTime)
                    records.append(ShareRecord(record: record, deliveryCount: count, place: place, session: session))
                }
            }
        } catch {
            failure = .invalid("partition \(partition) cannot be read at offset \(ranges.first?.firstOffset ?? -1): \(error)")
        }
        skipped += ranges.map { [failure] in
            AcknowledgedRun(first: $0.firstOffset, last: $0.lastOffset, type: failure == nil ? nil : .release)
        }
    }

    /// Notes the acquired offsets before this one as gaps.
    /// - Returns: the offset's delivery count; nil if it was not acquired.
    private mutating func take(_ offset: Int64) -> Int? {
        while let range = ranges.first, range.firstOffset <= offset {
            if range.firstOffset < offset {
                skipped.append(AcknowledgedRun(first: range.firstOffset, last: min(range.lastOffset, offset - 1)))
            }
            if range.lastOffset <= offset { ranges.removeFirst() } else { ranges[ranges.startIndex].firstOffset = offset + 1 }
            if offset <= range.lastOffset { return Int(range.deliveryCount) }
        }
        return nil
    }
}
