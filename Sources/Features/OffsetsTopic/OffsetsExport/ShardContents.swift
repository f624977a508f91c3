import Coordination
import KafkaProtocol
import NIOCore
import PeerCalls

/// What the topic has for the groups of one shard: the keys, and a hash of each value.
///
/// A repeated record is left out, because Burrow takes a repeated offset for a stalled consumer.
struct ShardContents {
    /// That of the coordinator's last response.
    private(set) var token: UInt64 = 0
    private var entries = SortedTable<Key, (hash: Int, listing: Int)>()
    /// The number of the coordinator's current list. The list has not named the keys that have a lower one.
    private var listing = 0
    /// The search for such keys, which follows the end of the list.
    private var sweep = Sweep.done

    private enum Sweep {
        case awaitsList
        case running(after: Key?)
        case done
    }

    private struct Key: SortedTableKey {
        let bytes: [UInt8]

        func compareKey(with other: Key) -> Int {
            let common = min(bytes.count, other.bytes.count)
            var index = 0
            while index < common, bytes[index] == other.bytes[index] { index += 1 }
            return index < common ? Int(bytes[index]) - Int(other.bytes[index]) : bytes.count - other.bytes.count
        }
    }

    /// Whether the next response should be requested at once, because each advances the search for missing keys.
    var isSweeping: Bool { if case .running = sweep { true } else { false } }

    /// - Returns: whether the record changes the compacted topic.
    mutating func apply(_ record: OffsetsTopicRecord) -> Bool {
        let key = Key(bytes: [UInt8](record.key.readableBytesView))
        let hash = record.value?.hashValue
        let former = entries[key]?.hash
        entries[key] = hash.map { ($0, listing) }
        return former != hash
    }

    /// - Returns: the records to append. After the end of a list, these include tombstones for the keys that the shard no longer has.
    mutating func apply(_ changes: GroupChanges) -> [OffsetsTopicRecord] {
        token = changes.token
        if changes.beginsListing {
            listing += 1
            sweep = .awaitsList
        }
        let records = changes.records.filter { apply($0) }
        let tombstones = takeTombstones()
        if case .awaitsList = sweep, !changes.hasMore { sweep = .running(after: nil) }
        return records + tombstones
    }

    /// Searches one slice. The order of the keys puts a group's tombstone after those of its offsets, as in Kafka.
    private mutating func takeTombstones() -> [OffsetsTopicRecord] {
        var tombstones: [OffsetsTopicRecord] = []
        for _ in 0..<NameCursor.stepsPerTurn {
            guard case .running(let last) = sweep else { break }
            let next = entries.name(after: last)
            sweep = next == nil ? .done : .running(after: next)
            guard let next, entries[next]?.listing != listing else { continue }
            entries[next] = nil
            tombstones.append(OffsetsTopicRecord(key: ByteBuffer(bytes: next.bytes), value: nil))
        }
        return tombstones
    }
}
