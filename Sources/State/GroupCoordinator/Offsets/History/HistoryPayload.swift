import Coordination
import Environment
import KafkaMessages
import KafkaProtocol
import NIOCore

/// Packs the offsets of a history entry, and unpacks them for OffsetFetch.
///
/// A payload is the client (id, host and user) if its kind has one, and then topics until the end: a name, a fingerprint of the topic's id,
/// a count and that many partitions. In a sample, a partition has only its offset. In an event it has the old offset with its metadata and
/// commit time, and the new offset. -1 stands for no offset.
enum HistoryPayload {
    /// What an event did to one partition.
    struct Move {
        var partition: GroupPartition
        var old: CommittedOffset?
        var new: Int64 = -1
        var origin: OffsetOrigin?
    }

    private static let version = 1
    /// Clients choose their ids, so the names are truncated.
    private static let nameBytesMax = 128

    /// Tells a topic from an earlier one of the same name, in a third of the bytes of its id. It is 0 if there is no such topic.
    private static func fingerprint(of topic: String, _ origin: OffsetOrigin? = nil, in catalog: any GroupCatalog) -> Int64 {
        (origin?.topicID ?? catalog.topic(named: topic)?.id).map { Int64(($0.high ^ $0.low) % UInt64(Int32.max)) + 1 } ?? 0
    }

    static func sample(of table: OffsetTable, in catalog: any GroupCatalog) -> Bytes {
        var packed = PackedWriter(version)
        for topic in table.topics {
            packed.text(topic.name)
            packed.signed(fingerprint(of: topic.name, topic.origin, in: catalog))
            packed.count(topic.partitions.count)
            for entry in topic.partitions {
                packed.signed(Int64(entry.partition))
                packed.signed(entry.offset.offset)
            }
        }
        return packed.written
    }

    static func event(_ kind: OffsetHistoryEntry.Kind, _ moves: [Move], by client: GroupClient?, in catalog: any GroupCatalog) -> Bytes {
        var packed = PackedWriter(version)
        if kind.hasClient {
            for name in [client?.clientID, client?.host, client?.user] { packed.text((name ?? "").prefix(bytesMax: nameBytesMax)) }
        }
        return packed.written + topics(of: moves, in: catalog)
    }

    /// The part of an event after its client. It can also be appended to an event.
    static func topics(of moves: [Move], in catalog: any GroupCatalog) -> Bytes {
        var packed = PackedWriter(version)
        var rest = moves[...]
        while let topic = rest.first?.partition.topic {
            let run = rest.prefix { $0.partition.topic == topic }
            rest = rest.dropFirst(run.count)
            packed.text(topic)
            packed.signed(fingerprint(of: topic, run.first?.origin, in: catalog))
            packed.count(run.count)
            for move in run {
                packed.signed(Int64(move.partition.partition))
                packed.signed(move.old?.offset ?? -1)
                packed.text(move.old?.metadata ?? "")
                packed.signed(move.old?.committedAt.milliseconds ?? -1)
                packed.signed(move.new)
            }
        }
        return packed.written
    }

    /// Marks the topics that have been deleted since their entry, even if a new topic has the name.
    static func unpack(_ entries: [OffsetHistoryEntry], in catalog: any GroupCatalog) throws(EntryCodingError)
        -> [OffsetFetchResponse.HistoryEntry]
    {
        // An entry that was written between a topic's deletion and the removal of its offsets may have the new topic's fingerprint.
        var deleted: Set<String> = []
        var results: [OffsetFetchResponse.HistoryEntry] = []
        for entry in entries.reversed() {
            var result = try unpack(entry, in: catalog)
            if entry.kind == .topicDeleted { deleted.formUnion(result.topics.map(\.name)) }
            for index in result.topics.indices where deleted.contains(result.topics[index].name) { result.topics[index].isDeleted = true }
            results.append(result)
        }
        return results.reversed()
    }

    private static func unpack(_ entry: OffsetHistoryEntry, in catalog: any GroupCatalog) throws(EntryCodingError)
        -> OffsetFetchResponse.HistoryEntry
    {
        var reader = EntryReader(ByteBuffer(bytes: entry.payload))
        return try PackedReader.read(from: &reader) { packed throws(EntryCodingError) in
            var result = OffsetFetchResponse.HistoryEntry()
            result.id = Int64(entry.id)
            result.kind = Int8(entry.kind.rawValue)
            result.timeMs = entry.time.milliseconds
            result.isIncomplete = entry.isIncomplete
            if entry.kind.hasClient {
                result.clientId = try packed.text()
                result.clientHost = try packed.text()
                result.user = try packed.text()
            }
            while packed.bytesLeft > 0 {
                var topic = OffsetFetchResponse.HistoryTopic()
                topic.name = try packed.text()
                let recorded = try packed.signed()
                topic.isDeleted = recorded == 0 || recorded != fingerprint(of: topic.name, in: catalog)
                for _ in 0..<(try packed.count(elementBytes: 2)) {
                    var partition = OffsetFetchResponse.HistoryPartition()
                    partition.partitionIndex = try packed.int32()
                    partition.committedOffset = try packed.signed()
                    partition.commitTimeMs = entry.time.milliseconds
                    if entry.kind != .sample {
                        partition.metadata = try packed.text()
                        partition.commitTimeMs = try packed.signed()
                        partition.newOffset = try packed.signed()
                    }
                    topic.partitions.append(partition)
                }
                result.topics.append(topic)
            }
            return result
        }
    }
}
