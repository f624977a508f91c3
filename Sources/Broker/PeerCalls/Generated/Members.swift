// Made by schema-compiler from Schemas/Peers/Calls/Members.schema. Do not edit: change the schema and run it again.

package import Coordination
package import Environment
package import Raft
package import Replication

/// Requests the state of a node's replicas of some Raft groups.
package struct MemberReportsCall: PeerCall {
    package static let kind: UInt8 = 131
    package typealias Response = [MemberReport]
    package typealias ResponseEncoding = MemberReportList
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

extension MemberReport: PeerValue {
    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let group = try RaftGroupID(from: &reader)
        let member = try VoterID(from: &reader)
        let voters = try [VoterID](from: &reader)
        let last = try LogPosition(from: &reader)
        let isLed = try Bool(from: &reader)
        self.init(group: group, member: member, voters: voters, last: last, isLed: isLed)
    }

    package func write(to writer: inout EntryWriter) {
        self.group.write(to: &writer)
        self.member.write(to: &writer)
        self.voters.write(to: &writer)
        self.last.write(to: &writer)
        self.isLed.write(to: &writer)
    }
}

/// Requests the highest term in which a node has seen a leader of each of some Raft groups. It needs no replica.
package struct HighestTermsCall: PeerCall {
    package static let kind: UInt8 = 142
    package typealias Response = [Term]
    package typealias ResponseEncoding = OwnEncoding<Response>
    package static let responseRepeatsKind = true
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

/// Has a Raft group that lost its majority continue from the node's replica. It has succeeded when the group has a leader.
package struct RefoundGroup: PeerNotification, Equatable {
    package static let kind: UInt8 = 132

    package var group: RaftGroupID
    package var after: Term

    package init(group: RaftGroupID, after: Term) {
        self.group = group
        self.after = after
    }

    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let group = try RaftGroupID(from: &reader)
        let after = try Term(from: &reader)
        self.init(group: group, after: after)
    }

    package func write(to writer: inout EntryWriter) {
        self.group.write(to: &writer)
        self.after.write(to: &writer)
    }
}

/// Reports the under-replicated Raft groups that one core leads. It replaces that core's previous report.
package struct LaggingReplicasReport: PeerNotification, Equatable {
    package static let kind: UInt8 = 133

    package var core: UInt16
    package var groups: [LaggingReplicas]
    /// The partitions in which the receiver's replica is fetching snapshots. Releases that ignore the field limit those to a fixed rate.
    package var writes: [PartitionWrites]
    /// Releases that ignore the field describe a reassigned partition by its target.
    package var changing: [ChangingMembers]

    package init(core: UInt16, groups: [LaggingReplicas], writes: [PartitionWrites] = [], changing: [ChangingMembers] = []) {
        self.core = core
        self.groups = groups
        self.writes = writes
        self.changing = changing
    }

    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let core = try UInt16(from: &reader)
        let groups = try [LaggingReplicas](from: &reader)
        let writes = try reader.isAtEnd ? [] : [PartitionWrites](from: &reader)
        let changing = try reader.isAtEnd ? [] : [ChangingMembers](from: &reader)
        self.init(core: core, groups: groups, writes: writes, changing: changing)
    }

    package func write(to writer: inout EntryWriter) {
        self.core.write(to: &writer)
        self.groups.write(to: &writer)
        if self.writes != [] || self.changing != [] { self.writes.write(to: &writer) }
        if self.changing != [] { self.changing.write(to: &writer) }
    }
}

extension ChangingMembers: PeerValue {
    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let group = try RaftGroupID(from: &reader)
        let voters = try [NodeID](from: &reader)
        let caughtUp = try [NodeID](from: &reader)
        self.init(group: group, voters: voters, caughtUp: caughtUp)
    }

    package func write(to writer: inout EntryWriter) {
        self.group.write(to: &writer)
        self.voters.write(to: &writer)
        self.caughtUp.write(to: &writer)
    }
}

/// The bytes that a leader has written to a partition since its previous report.
package struct PartitionWrites: PeerValue, Equatable {
    package var group: RaftGroupID
    package var bytes: UInt32

    package init(group: RaftGroupID, bytes: UInt32) {
        self.group = group
        self.bytes = bytes
    }

    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let group = try RaftGroupID(from: &reader)
        let bytes = try UInt32(from: &reader)
        self.init(group: group, bytes: bytes)
    }

    package func write(to writer: inout EntryWriter) {
        self.group.write(to: &writer)
        self.bytes.write(to: &writer)
    }
}

/// The replicas of a Raft group that lack entries.
package struct LaggingReplicas: PeerValue, Equatable {
    package var group: RaftGroupID
    package var nodes: [NodeID]

    package init(group: RaftGroupID, nodes: [NodeID]) {
        self.group = group
        self.nodes = nodes
    }

    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let group = try RaftGroupID(from: &reader)
        let nodes = try [NodeID](from: &reader)
        self.init(group: group, nodes: nodes)
    }

    package func write(to writer: inout EntryWriter) {
        self.group.write(to: &writer)
        self.nodes.write(to: &writer)
    }
}

/// Requests which of some Raft groups a node leads.
package struct LedGroupsCall: PeerCall {
    package static let kind: UInt8 = 134
    package typealias Response = [RaftGroupID]
    package typealias ResponseEncoding = OwnEncoding<Response>
    package static let responseRepeatsKind = false
    package static let failsWithNode = false

    package var groups: [RaftGroupID]
    /// Whether the node should also transfer them to their preferred leaders. Releases that ignore the field always do that.
    package var electsPreferred: Bool

    package init(groups: [RaftGroupID], electsPreferred: Bool = false) {
        self.groups = groups
        self.electsPreferred = electsPreferred
    }

    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let groups = try [RaftGroupID](from: &reader)
        let electsPreferred = try reader.isAtEnd ? false : Bool(from: &reader)
        self.init(groups: groups, electsPreferred: electsPreferred)
    }

    package func write(to writer: inout EntryWriter) {
        self.groups.write(to: &writer)
        if self.electsPreferred != false { self.electsPreferred.write(to: &writer) }
    }
}

/// Which of the other registered nodes the sender hears from. Nodes send it with each heartbeat while any node misses another.
package struct LinkReport: PeerNotification, Equatable {
    package static let kind: UInt8 = 156

    package var heard: [NodeID]
    package var unheard: [NodeID]

    package init(heard: [NodeID], unheard: [NodeID]) {
        self.heard = heard
        self.unheard = unheard
    }

    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let heard = try [NodeID](from: &reader)
        let unheard = try [NodeID](from: &reader)
        self.init(heard: heard, unheard: unheard)
    }

    package func write(to writer: inout EntryWriter) {
        self.heard.write(to: &writer)
        self.unheard.write(to: &writer)
    }
}
