// Made by schema-compiler from Schemas/Peers/Calls/Lag.schema. Do not edit: change the schema and run it again.

package import Coordination
package import Environment
package import RecordLog
package import Storage

/// Requests the log start and end offsets of partitions. The response lists those that the node leads.
package struct LogEndsCall: PeerCall {
    package static let kind: UInt8 = 128
    package typealias Response = [LogEnds]
    package typealias ResponseEncoding = OwnEncoding<Response>
    package static let responseRepeatsKind = false
    package static let failsWithNode = false

    package var groups: [RaftGroupID]

    package init(groups: [RaftGroupID]) {
        self.groups = groups
    }

    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let groups = try [RaftGroupID](from: &reader)
        self.init(groups: groups)
    }

    package func write(to writer: inout EntryWriter) {
        self.groups.write(to: &writer)
    }
}

/// A partition's log start offset and log end offset, as its leader reports them.
package struct LogEnds: PeerValue, Equatable {
    package var group: RaftGroupID
    package var start: Int64
    package var end: Int64

    package init(group: RaftGroupID, start: Int64, end: Int64) {
        self.group = group
        self.start = start
        self.end = end
    }

    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let group = try RaftGroupID(from: &reader)
        let start = try Int64(from: &reader)
        let end = try Int64(from: &reader)
        self.init(group: group, start: start, end: end)
    }

    package func write(to writer: inout EntryWriter) {
        self.group.write(to: &writer)
        self.start.write(to: &writer)
        self.end.write(to: &writer)
    }
}

/// Requests the timestamps of records. The response has an element for each offset, which is nil if the node does not have the record.
package struct RecordTimesCall: PeerCall {
    package static let kind: UInt8 = 129
    package typealias Response = [RecordTime?]
    package typealias ResponseEncoding = ListOf<RecordTimeOrMinimum>
    package static let responseRepeatsKind = false
    package static let failsWithNode = false

    package var offsets: [PartitionOffset]

    package init(offsets: [PartitionOffset]) {
        self.offsets = offsets
    }

    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let offsets = try [PartitionOffset](from: &reader)
        self.init(offsets: offsets)
    }

    package func write(to writer: inout EntryWriter) {
        self.offsets.write(to: &writer)
    }
}

extension PartitionOffset: PeerValue {
    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let group = try RaftGroupID(from: &reader)
        let offset = try Int64(from: &reader)
        self.init(group: group, offset: offset)
    }

    package func write(to writer: inout EntryWriter) {
        self.group.write(to: &writer)
        self.offset.write(to: &writer)
    }
}
