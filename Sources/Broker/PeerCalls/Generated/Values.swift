// Made by schema-compiler from Schemas/Peers/Calls/Values.schema. Do not edit: change the schema and run it again.

package import ClusterMetadata
package import Coordination
package import Environment
package import Raft

extension NodeID: PeerValue {
    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let rawValue = try Int32(from: &reader)
        self.init(rawValue)
    }

    package func write(to writer: inout EntryWriter) {
        self.rawValue.write(to: &writer)
    }
}

extension VoterID: PeerValue {
    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let node = try NodeID(from: &reader)
        let directory = try UInt64(from: &reader)
        self.init(node: node, directory: directory)
    }

    package func write(to writer: inout EntryWriter) {
        self.node.write(to: &writer)
        self.directory.write(to: &writer)
    }
}

extension RaftGroupID: PeerValue {
    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let rawValue = try UInt64(from: &reader)
        self.init(rawValue)
    }

    package func write(to writer: inout EntryWriter) {
        self.rawValue.write(to: &writer)
    }
}

extension Term: PeerValue {
    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let rawValue = try UInt64(from: &reader)
        self.init(rawValue)
    }

    package func write(to writer: inout EntryWriter) {
        self.rawValue.write(to: &writer)
    }
}

extension LogIndex: PeerValue {
    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let rawValue = try UInt64(from: &reader)
        self.init(rawValue)
    }

    package func write(to writer: inout EntryWriter) {
        self.rawValue.write(to: &writer)
    }
}

extension LogPosition: PeerValue {
    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let index = try LogIndex(from: &reader)
        let term = try Term(from: &reader)
        self.init(index: index, term: term)
    }

    package func write(to writer: inout EntryWriter) {
        self.index.write(to: &writer)
        self.term.write(to: &writer)
    }
}

extension Endpoint: PeerValue {
    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let listener = try String(from: &reader)
        let host = try String(from: &reader)
        let port = try UInt16(from: &reader)
        self.init(listener: listener, host: host, port: port)
    }

    package func write(to writer: inout EntryWriter) {
        self.listener.write(to: &writer)
        self.host.write(to: &writer)
        self.port.write(to: &writer)
    }
}
