// Made by schema-compiler from Schemas/Peers/Calls/History.schema. Do not edit: change the schema and run it again.

package import Coordination
package import Environment
import NIOCore
package import Raft
package import Replication

/// How far a node's journal was durable. Nodes also store this layout on disk.
package struct JournalWitness: PeerValue, Equatable {
    package var voter: VoterID
    /// Identifies one start of the node. Later starts have higher numbers.
    package var run: UInt64
    package var flush: UInt64

    package init(voter: VoterID, run: UInt64, flush: UInt64) {
        self.voter = voter
        self.run = run
        self.flush = flush
    }

    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let voter = try VoterID(from: &reader)
        let run = try UInt64(from: &reader)
        let flush = try UInt64(from: &reader)
        self.init(voter: voter, run: run, flush: flush)
    }

    package func write(to writer: inout EntryWriter) {
        self.voter.write(to: &writer)
        self.run.write(to: &writer)
        self.flush.write(to: &writer)
    }
}

/// What two nodes know of each other's journals, and of the cluster epoch. The first exchange precedes all Raft messages.
package struct HistoryReport: PeerNotification, Equatable {
    package static let kind: UInt8 = 200

    package var sender: VoterID
    /// The sender's journal. Nil until the sender has checked what the recipient remembers, because this replaces it.
    package var own: JournalWitness?
    /// What the sender remembers of the recipient.
    package var remembered: JournalWitness?
    /// The data directories that belong to earlier cluster epochs.
    package var retired: [VoterID]
    /// Whether the sender has checked a report of the recipient.
    package var hasChecked: Bool
    package var wantsReply: Bool

    package init(
        sender: VoterID, own: JournalWitness?, remembered: JournalWitness?, retired: [VoterID], hasChecked: Bool, wantsReply: Bool
    ) {
        self.sender = sender
        self.own = own
        self.remembered = remembered
        self.retired = retired
        self.hasChecked = hasChecked
        self.wantsReply = wantsReply
    }

    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let sender = try VoterID(from: &reader)
        let own = try JournalWitness?(from: &reader)
        let remembered = try JournalWitness?(from: &reader)
        let retired = try [VoterID](from: &reader)
        let hasChecked = try Bool(from: &reader)
        let wantsReply = try Bool(from: &reader)
        self.init(sender: sender, own: own, remembered: remembered, retired: retired, hasChecked: hasChecked, wantsReply: wantsReply)
    }

    package func write(to writer: inout EntryWriter) {
        self.sender.write(to: &writer)
        self.own.write(to: &writer)
        self.remembered.write(to: &writer)
        self.retired.write(to: &writer)
        self.hasChecked.write(to: &writer)
        self.wantsReply.write(to: &writer)
    }
}

/// Requests what a node has of Raft groups in which the sender is in quarantine. A leader forgets what the sender has acknowledged.
package struct ReplicaHistoriesCall: PeerCall {
    package static let kind: UInt8 = 201
    package typealias Response = [ReplicaHistory]
    package typealias ResponseEncoding = OwnEncoding<Response>
    package static let responseRepeatsKind = true
    package static let failsWithNode = true

    package var sender: VoterID
    package var groups: [RaftGroupID]

    package init(sender: VoterID, groups: [RaftGroupID]) {
        self.sender = sender
        self.groups = groups
    }

    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let sender = try VoterID(from: &reader)
        let groups = try [RaftGroupID](from: &reader)
        self.init(sender: sender, groups: groups)
    }

    package func write(to writer: inout EntryWriter) {
        self.sender.write(to: &writer)
        self.groups.write(to: &writer)
    }
}

/// Requests the entries of a Raft group that a node has salvaged from its damaged journal, for an unclean election. The response has the
/// next few, and none after the last.
package struct SalvagedEntriesCall: PeerCall {
    package static let kind: UInt8 = 202
    package typealias Response = [LogEntry]
    package typealias ResponseEncoding = OwnEncoding<Response>
    package static let responseRepeatsKind = true
    package static let failsWithNode = true

    package var group: RaftGroupID
    package var after: LogIndex

    package init(group: RaftGroupID, after: LogIndex) {
        self.group = group
        self.after = after
    }

    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let group = try RaftGroupID(from: &reader)
        let after = try LogIndex(from: &reader)
        self.init(group: group, after: after)
    }

    package func write(to writer: inout EntryWriter) {
        self.group.write(to: &writer)
        self.after.write(to: &writer)
    }
}

extension LogEntry: PeerValue {
    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let index = try LogIndex(from: &reader)
        let term = try Term(from: &reader)
        let kind = try LogEntry.Kind(from: &reader)
        let payload = try ByteBuffer(from: &reader)
        self.init(index: index, term: term, kind: kind, payload: payload)
    }

    package func write(to writer: inout EntryWriter) {
        self.index.write(to: &writer)
        self.term.write(to: &writer)
        self.kind.write(to: &writer)
        self.payload.write(to: &writer)
    }
}

extension LogEntry.Kind: PeerValue {
    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        switch try reader.int(UInt8.self) {
        case 0:
            self = .empty
        case 1:
            self = .normal
        case 2:
            self = .configuration
        case let number: throw EntryCodingError(unknownKind: number, of: "a log entry")
        }
    }

    package func write(to writer: inout EntryWriter) {
        switch self {
        case .empty:
            writer.int(UInt8(0))
        case .normal:
            writer.int(UInt8(1))
        case .configuration:
            writer.int(UInt8(2))
        }
    }
}

extension ReplicaHistory: PeerValue {
    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let group = try RaftGroupID(from: &reader)
        let member = try VoterID(from: &reader)
        let term = try Term(from: &reader)
        let last = try LogPosition(from: &reader)
        let voters = try [VoterID](from: &reader)
        let outgoing = try [VoterID](from: &reader)
        let isLeader = try Bool(from: &reader)
        let loss = try HistoryLoss(from: &reader)
        self.init(group: group, member: member, term: term, last: last, voters: voters, outgoing: outgoing, isLeader: isLeader, loss: loss)
    }

    package func write(to writer: inout EntryWriter) {
        self.group.write(to: &writer)
        self.member.write(to: &writer)
        self.term.write(to: &writer)
        self.last.write(to: &writer)
        self.voters.write(to: &writer)
        self.outgoing.write(to: &writer)
        self.isLeader.write(to: &writer)
        self.loss.write(to: &writer)
    }
}

extension HistoryLoss: PeerValue {
    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        switch try reader.int(UInt8.self) {
        case 0:
            self = .intact
        case 1:
            self = .suspected
        case 2:
            self = .proven
        case let number: throw EntryCodingError(unknownKind: number, of: "a history loss")
        }
    }

    package func write(to writer: inout EntryWriter) {
        switch self {
        case .intact:
            writer.int(UInt8(0))
        case .suspected:
            writer.int(UInt8(1))
        case .proven:
            writer.int(UInt8(2))
        }
    }
}
