// Made by schema-compiler from Schemas/Peers/Calls/Registry.schema. Do not edit: change the schema and run it again.

package import Coordination
package import Environment
package import NIOCore

/// Reads the registry's topic from its leader. The response is nil if the node cannot serve it now.
package struct RegistryFetchCall: PeerCall {
    package static let kind: UInt8 = 190
    package typealias Response = RegistryLogPiece?
    package typealias ResponseEncoding = OwnEncoding<Response>
    package static let responseRepeatsKind = true
    package static let failsWithNode = true

    package var group: RaftGroupID
    package var offset: Int64
    /// The leader first confirms with a quorum that it still leads.
    package var confirms: Bool

    package init(group: RaftGroupID, offset: Int64, confirms: Bool) {
        self.group = group
        self.offset = offset
        self.confirms = confirms
    }

    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let group = try RaftGroupID(from: &reader)
        let offset = try Int64(from: &reader)
        let confirms = try Bool(from: &reader)
        self.init(group: group, offset: offset, confirms: confirms)
    }

    package func write(to writer: inout EntryWriter) {
        self.group.write(to: &writer)
        self.offset.write(to: &writer)
        self.confirms.write(to: &writer)
    }
}

package struct RegistryLogPiece: PeerValue, Equatable {
    package var records: [RegistryLogRecord]
    /// Where the next read begins.
    package var next: Int64
    /// The high watermark.
    package var end: Int64
    /// The leader epoch; -1 from the read-only replica of a partition without a majority.
    package var epoch: Int32

    package init(records: [RegistryLogRecord], next: Int64, end: Int64, epoch: Int32) {
        self.records = records
        self.next = next
        self.end = end
        self.epoch = epoch
    }

    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let records = try [RegistryLogRecord](from: &reader)
        let next = try Int64(from: &reader)
        let end = try Int64(from: &reader)
        let epoch = try Int32(from: &reader)
        self.init(records: records, next: next, end: end, epoch: epoch)
    }

    package func write(to writer: inout EntryWriter) {
        self.records.write(to: &writer)
        self.next.write(to: &writer)
        self.end.write(to: &writer)
        self.epoch.write(to: &writer)
    }
}

package struct RegistryLogRecord: PeerValue, Equatable {
    package var key: ByteBuffer?
    package var value: ByteBuffer?

    package init(key: ByteBuffer?, value: ByteBuffer?) {
        self.key = key
        self.value = value
    }

    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let key = try ByteBuffer?(from: &reader)
        let value = try ByteBuffer?(from: &reader)
        self.init(key: key, value: value)
    }

    package func write(to writer: inout EntryWriter) {
        self.key.write(to: &writer)
        self.value.write(to: &writer)
    }
}

/// Forwards a write of the REST API to the leader of the registry's topic. The response is nil if the node does not lead, and has written
/// nothing.
package struct RegistryWriteCall: PeerCall {
    package static let kind: UInt8 = 191
    package typealias Response = RegistryWriteResult?
    package typealias ResponseEncoding = OwnEncoding<Response>
    package static let responseRepeatsKind = true
    package static let failsWithNode = true

    package var method: String
    package var target: String
    package var body: ByteBuffer
    package var principal: String
    package var address: String

    package init(method: String, target: String, body: ByteBuffer, principal: String, address: String) {
        self.method = method
        self.target = target
        self.body = body
        self.principal = principal
        self.address = address
    }

    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let method = try String(from: &reader)
        let target = try String(from: &reader)
        let body = try ByteBuffer(from: &reader)
        let principal = try String(from: &reader)
        let address = try String(from: &reader)
        self.init(method: method, target: target, body: body, principal: principal, address: address)
    }

    package func write(to writer: inout EntryWriter) {
        self.method.write(to: &writer)
        self.target.write(to: &writer)
        self.body.write(to: &writer)
        self.principal.write(to: &writer)
        self.address.write(to: &writer)
    }
}

package struct RegistryWriteResult: PeerValue, Equatable {
    package var status: Int32
    package var body: String
    /// As `RegistryResponse.alias`. Releases up to 0.7.0 neither send nor read it.
    package var alias: String?

    package init(status: Int32, body: String, alias: String? = nil) {
        self.status = status
        self.body = body
        self.alias = alias
    }

    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let status = try Int32(from: &reader)
        let body = try String(from: &reader)
        let alias = try reader.isAtEnd ? nil : String?(from: &reader)
        self.init(status: status, body: body, alias: alias)
    }

    package func write(to writer: inout EntryWriter) {
        self.status.write(to: &writer)
        self.body.write(to: &writer)
        if self.alias != nil { self.alias.write(to: &writer) }
    }
}

/// Reports that the registry's topic has new records.
package struct RegistryChangeReport: PeerNotification, Equatable {
    package static let kind: UInt8 = 192

    package var group: RaftGroupID

    package init(group: RaftGroupID) {
        self.group = group
    }

    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let group = try RaftGroupID(from: &reader)
        self.init(group: group)
    }

    package func write(to writer: inout EntryWriter) {
        self.group.write(to: &writer)
    }
}
