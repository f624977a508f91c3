// Made by schema-compiler from Schemas/Peers/Calls/Listings.schema. Do not edit: change the schema and run it again.

package import Coordination
package import Environment
package import KafkaMessages

/// An empty filter matches every group.
package struct ListGroupsCall: PeerCall {
    package static let kind: UInt8 = 143
    package typealias Response = [ListGroupsResponse.ListedGroup]?
    package typealias ResponseEncoding = OwnEncoding<Response>
    package static let responseRepeatsKind = true
    package static let failsWithNode = true

    package var shard: RaftGroupID
    package var states: [String]
    package var types: [String]

    package init(shard: RaftGroupID, states: [String], types: [String]) {
        self.shard = shard
        self.states = states
        self.types = types
    }

    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let shard = try RaftGroupID(from: &reader)
        let states = try [String](from: &reader)
        let types = try [String](from: &reader)
        self.init(shard: shard, states: states, types: types)
    }

    package func write(to writer: inout EntryWriter) {
        self.shard.write(to: &writer)
        self.states.write(to: &writer)
        self.types.write(to: &writer)
    }
}

extension ListGroupsResponse.ListedGroup: PeerValue {
    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        self.init()
        self.groupId = try String(from: &reader)
        self.protocolType = try String(from: &reader)
        self.groupState = try String(from: &reader)
        self.groupType = try String(from: &reader)
    }

    package func write(to writer: inout EntryWriter) {
        self.groupId.write(to: &writer)
        self.protocolType.write(to: &writer)
        self.groupState.write(to: &writer)
        self.groupType.write(to: &writer)
    }
}

package struct ListTransactionsCall: PeerCall {
    package static let kind: UInt8 = 144
    package typealias Response = [ListTransactionsResponse.TransactionState]?
    package typealias ResponseEncoding = OwnEncoding<Response>
    package static let responseRepeatsKind = true
    package static let failsWithNode = true

    package var shard: RaftGroupID
    /// Only transactions in these states are listed.
    package var states: [String]
    /// If it is not negative, only transactions that have run for more milliseconds are listed.
    package var duration: Int64

    package init(shard: RaftGroupID, states: [String], duration: Int64) {
        self.shard = shard
        self.states = states
        self.duration = duration
    }

    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let shard = try RaftGroupID(from: &reader)
        let states = try [String](from: &reader)
        let duration = try Int64(from: &reader)
        self.init(shard: shard, states: states, duration: duration)
    }

    package func write(to writer: inout EntryWriter) {
        self.shard.write(to: &writer)
        self.states.write(to: &writer)
        self.duration.write(to: &writer)
    }
}

extension ListTransactionsResponse.TransactionState: PeerValue {
    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        self.init()
        self.transactionalId = try String(from: &reader)
        self.producerId = try Int64(from: &reader)
        self.transactionState = try String(from: &reader)
    }

    package func write(to writer: inout EntryWriter) {
        self.transactionalId.write(to: &writer)
        self.producerId.write(to: &writer)
        self.transactionState.write(to: &writer)
    }
}
