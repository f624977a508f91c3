// Made by schema-compiler from Schemas/Peers/Calls/OffsetsTopic.schema. Do not edit: change the schema and run it again.

package import Coordination
package import Environment
package import NIOCore

/// Asks a node what has changed in the shards that it coordinates. The response omits a shard that the node cannot serve now.
package struct GroupChangesCall: PeerCall {
    package static let kind: UInt8 = 230
    package typealias Response = [GroupChanges]
    package typealias ResponseEncoding = OwnEncoding<Response>
    package static let responseRepeatsKind = true
    package static let failsWithNode = true

    package var cursors: [GroupChangesCursor]

    package init(cursors: [GroupChangesCursor]) {
        self.cursors = cursors
    }

    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let cursors = try [GroupChangesCursor](from: &reader)
        self.init(cursors: cursors)
    }

    package func write(to writer: inout EntryWriter) {
        self.cursors.write(to: &writer)
    }
}

package struct GroupChangesCursor: PeerValue, Equatable {
    package var shard: RaftGroupID
    /// That of the last response. With any other, the coordinator lists all its groups again.
    package var token: UInt64

    package init(shard: RaftGroupID, token: UInt64) {
        self.shard = shard
        self.token = token
    }

    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let shard = try RaftGroupID(from: &reader)
        let token = try UInt64(from: &reader)
        self.init(shard: shard, token: token)
    }

    package func write(to writer: inout EntryWriter) {
        self.shard.write(to: &writer)
        self.token.write(to: &writer)
    }
}

/// The next records of one shard.
package struct GroupChanges: PeerValue, Equatable {
    package var shard: RaftGroupID
    package var token: UInt64
    /// These records begin a list of everything that the shard has.
    package var beginsListing: Bool
    /// The list, or the changes of this round, continue in the next response.
    package var hasMore: Bool
    package var records: [OffsetsTopicRecord]

    package init(shard: RaftGroupID, token: UInt64, beginsListing: Bool, hasMore: Bool, records: [OffsetsTopicRecord]) {
        self.shard = shard
        self.token = token
        self.beginsListing = beginsListing
        self.hasMore = hasMore
        self.records = records
    }

    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let shard = try RaftGroupID(from: &reader)
        let token = try UInt64(from: &reader)
        let beginsListing = try Bool(from: &reader)
        let hasMore = try Bool(from: &reader)
        let records = try [OffsetsTopicRecord](from: &reader)
        self.init(shard: shard, token: token, beginsListing: beginsListing, hasMore: hasMore, records: records)
    }

    package func write(to writer: inout EntryWriter) {
        self.shard.write(to: &writer)
        self.token.write(to: &writer)
        self.beginsListing.write(to: &writer)
        self.hasMore.write(to: &writer)
        self.records.write(to: &writer)
    }
}

/// A record in Kafka's format.
package struct OffsetsTopicRecord: PeerValue, Equatable {
    package var key: ByteBuffer
    /// Nil for a tombstone.
    package var value: ByteBuffer?

    package init(key: ByteBuffer, value: ByteBuffer?) {
        self.key = key
        self.value = value
    }

    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let key = try ByteBuffer(from: &reader)
        let value = try ByteBuffer?(from: &reader)
        self.init(key: key, value: value)
    }

    package func write(to writer: inout EntryWriter) {
        self.key.write(to: &writer)
        self.value.write(to: &writer)
    }
}
