import KafkaClient
import NIOCore

/// Compares the records that a group would read next in one partition, here and at SeaweedFS's Kafka gateway. It keeps no record's bytes.
struct UnreadRecords {
    private struct Place {
        var offset: Int64
        var timestamp: Int64
    }

    /// The group's committed offset here. Earlier records only show what the topic's records look like.
    let start: Int64
    /// Records from this offset on may still be on their way.
    let published: Int64
    /// The records from here that the gateway has not delivered yet, by the hash of what it delivers.
    private var expected: [Int: ArraySlice<Place>] = [:]
    private var found: [GatewayMove.Kind: (count: Int, first: Int64)] = [:]

    init(start: Int64, published: Int64) {
        self.start = start
        self.published = published
    }

    /// How many records have each difference, and the first offset. It is the gateway's for ``GatewayMove/Kind/onlyThere``.
    var differences: [GatewayMove.Kind: (count: Int, first: Int64)] {
        let missing = expected.values.joined().map(\.offset).filter { $0 < published }
        var all = found
        all[.onlyHere] = missing.min().map { (missing.count, $0) }
        return all
    }

    /// Call it for all records before ``noteThere(_:)``.
    mutating func noteHere(_ record: ConsumerRecord) {
        let key = record.key.flatMap { $0.readableBytes > 0 ? $0 : nil }
        if key == nil { count(.keys, at: record.offset) }
        if record.value?.readableBytes == 0 { count(.emptyValues, at: record.offset) }
        if !record.headers.isEmpty { count(.headers, at: record.offset) }
        guard record.offset >= start else { return }
        let hash = Self.hash(key: key ?? ByteBuffer(string: "\(record.offset)"), value: record.value)
        expected[hash, default: []].append(Place(offset: record.offset, timestamp: record.timestamp))
    }

    mutating func noteThere(_ record: ConsumerRecord) {
        guard let place = expected[Self.hash(key: record.key, value: record.value)]?.popFirst() else {
            return count(.onlyThere, at: record.offset)
        }
        if place.offset != record.offset { count(.offsets, at: place.offset) }
        if place.timestamp != record.timestamp { count(.timestamps, at: place.offset) }
    }

    private mutating func count(_ kind: GatewayMove.Kind, at offset: Int64) { found[kind, default: (0, offset)].count += 1 }

    private static func hash(key: ByteBuffer?, value: ByteBuffer?) -> Int {
        var hasher = Hasher()
        for part in [key ?? ByteBuffer(), value ?? ByteBuffer()] {
            hasher.combine(part.readableBytes)
            hasher.combine(part)
        }
        return hasher.finalize()
    }
}
