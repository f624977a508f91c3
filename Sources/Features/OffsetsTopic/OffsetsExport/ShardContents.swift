import NIOCore
import PeerCalls

/// What the topic has for the groups of one shard: the keys, and a hash of each value.
///
/// A repeated record is left out, because Burrow takes a repeated offset for a stalled consumer.
struct ShardContents {
    /// That of the coordinator's last response.
    private(set) var token: UInt64 = 0
    private var hashes: [[UInt8]: Int] = [:]
    /// The keys that the coordinator's current list has not named yet.
    private var unlisted: Set<[UInt8]> = []

    /// - Returns: whether the record changes the compacted topic.
    mutating func apply(_ record: OffsetsTopicRecord) -> Bool {
        let key = [UInt8](record.key.readableBytesView)
        if !unlisted.isEmpty { unlisted.remove(key) }
        guard let hash = record.value?.hashValue else { return hashes.removeValue(forKey: key) != nil }
        return hashes.updateValue(hash, forKey: key) != hash
    }

    /// - Returns: the records to append. At the end of a list, these include tombstones for the keys that the shard no longer has.
    mutating func apply(_ changes: GroupChanges) -> [OffsetsTopicRecord] {
        token = changes.token
        if changes.beginsListing { unlisted = Set(hashes.keys) }
        var records = changes.records.filter { apply($0) }
        guard !changes.hasMore, !unlisted.isEmpty else { return records }
        // The order of the keys puts a group's tombstone after those of its offsets, as in Kafka.
        for key in unlisted.sorted(by: { $0.lexicographicallyPrecedes($1) }) {
            hashes[key] = nil
            records.append(OffsetsTopicRecord(key: ByteBuffer(bytes: key), value: nil))
        }
        unlisted = []
        return records
    }
}
