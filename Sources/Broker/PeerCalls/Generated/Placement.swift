// Made by schema-compiler from Schemas/Peers/Calls/Placement.schema. Do not edit: change the schema and run it again.

package import ClusterMetadata
package import Coordination
package import Environment
package import Placement

extension DiskSpace: PeerValue {
    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let volumeBytes = try Int64(from: &reader)
        let storedBytes = try Int64(from: &reader)
        let roomBytes = try Int64(from: &reader)
        self.init(volumeBytes: volumeBytes, storedBytes: storedBytes, roomBytes: roomBytes)
    }

    package func write(to writer: inout EntryWriter) {
        self.volumeBytes.write(to: &writer)
        self.storedBytes.write(to: &writer)
        self.roomBytes.write(to: &writer)
    }
}

/// The state of the sender's disk. Nodes send it every 2 s.
package struct DiskSpaceReport: PeerNotification, Equatable {
    package static let kind: UInt8 = 157

    package var disk: DiskSpace
    package var isCordoned: Bool
    package var address: AddressState
    /// Releases that ignore the field pass a node if one of its listeners works.
    package var listeners: [ListenerResult]

    package init(disk: DiskSpace, isCordoned: Bool, address: AddressState = .unchecked, listeners: [ListenerResult] = []) {
        self.disk = disk
        self.isCordoned = isCordoned
        self.address = address
        self.listeners = listeners
    }

    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let disk = try DiskSpace(from: &reader)
        let isCordoned = try Bool(from: &reader)
        let address = try reader.isAtEnd ? .unchecked : AddressState(from: &reader)
        let listeners = try reader.isAtEnd ? [] : [ListenerResult](from: &reader)
        self.init(disk: disk, isCordoned: isCordoned, address: address, listeners: listeners)
    }

    package func write(to writer: inout EntryWriter) {
        self.disk.write(to: &writer)
        self.isCordoned.write(to: &writer)
        if self.address != .unchecked || self.listeners != [] { self.address.write(to: &writer) }
        if self.listeners != [] { self.listeners.write(to: &writer) }
    }
}

/// Whether another node has reached the sender on a listener.
package struct ListenerResult: PeerValue, Equatable {
    package var name: String
    package var works: Bool

    package init(name: String, works: Bool) {
        self.name = name
        self.works = works
    }

    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let name = try String(from: &reader)
        let works = try Bool(from: &reader)
        self.init(name: name, works: works)
    }

    package func write(to writer: inout EntryWriter) {
        self.name.write(to: &writer)
        self.works.write(to: &writer)
    }
}

extension AddressState: PeerValue {
    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        switch try reader.int(UInt8.self) {
        case 1:
            self = .unchecked
        case 2:
            self = .reached
        case 3:
            self = .unreachable
        case let number: throw EntryCodingError(unknownKind: number, of: "a address state")
        }
    }

    package func write(to writer: inout EntryWriter) {
        switch self {
        case .unchecked:
            writer.int(UInt8(1))
        case .reached:
            writer.int(UInt8(2))
        case .unreachable:
            writer.int(UInt8(3))
        }
    }
}

/// Requests the size of a node's replicas.
package struct ReplicaSizesCall: PeerCall {
    package static let kind: UInt8 = 158
    package typealias Response = ReplicaSizes
    package typealias ResponseEncoding = OwnEncoding<Response>
    package static let responseRepeatsKind = true
    package static let failsWithNode = false

    /// Whether the response lists the replicas, or only has their sum.
    package var listsReplicas: Bool

    package init(listsReplicas: Bool) {
        self.listsReplicas = listsReplicas
    }

    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let listsReplicas = try Bool(from: &reader)
        self.init(listsReplicas: listsReplicas)
    }

    package func write(to writer: inout EntryWriter) {
        self.listsReplicas.write(to: &writer)
    }
}

package struct ReplicaSizes: PeerValue, Equatable {
    package var bytes: Int64
    /// Those that are not empty.
    package var replicas: [ReplicaSize]

    package init(bytes: Int64, replicas: [ReplicaSize]) {
        self.bytes = bytes
        self.replicas = replicas
    }

    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let bytes = try Int64(from: &reader)
        let replicas = try [ReplicaSize](from: &reader)
        self.init(bytes: bytes, replicas: replicas)
    }

    package func write(to writer: inout EntryWriter) {
        self.bytes.write(to: &writer)
        self.replicas.write(to: &writer)
    }
}

package struct ReplicaSize: PeerValue, Equatable {
    package var group: RaftGroupID
    package var bytes: Int64

    package init(group: RaftGroupID, bytes: Int64) {
        self.group = group
        self.bytes = bytes
    }

    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let group = try RaftGroupID(from: &reader)
        let bytes = try Int64(from: &reader)
        self.init(group: group, bytes: bytes)
    }

    package func write(to writer: inout EntryWriter) {
        self.group.write(to: &writer)
        self.bytes.write(to: &writer)
    }
}
