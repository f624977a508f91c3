// Made by schema-compiler from Schemas/Peers/Calls/RecoveryPoints.schema. Do not edit: change the schema and run it again.

package import Coordination
package import Environment
package import NIOCore

/// Runs one step on Raft groups that the node leads. The response has a mark for each Raft group on which the step succeeded.
package struct RecoveryStepCall: PeerCall {
    package static let kind: UInt8 = 170
    package typealias Response = [RecoveryMark]
    package typealias ResponseEncoding = OwnEncoding<Response>
    package static let responseRepeatsKind = true
    package static let failsWithNode = true

    /// Identifies the attempt.
    package var attempt: UInt64
    package var step: RecoveryStep
    package var marks: [RecoveryMark]

    package init(attempt: UInt64, step: RecoveryStep, marks: [RecoveryMark]) {
        self.attempt = attempt
        self.step = step
        self.marks = marks
    }

    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let attempt = try UInt64(from: &reader)
        let step = try RecoveryStep(from: &reader)
        let marks = try [RecoveryMark](from: &reader)
        self.init(attempt: attempt, step: step, marks: marks)
    }

    package func write(to writer: inout EntryWriter) {
        self.attempt.write(to: &writer)
        self.step.write(to: &writer)
        self.marks.write(to: &writer)
    }
}

extension RecoveryStep: PeerValue {
    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        switch try reader.int(UInt8.self) {
        case 0:
            self = .holdCommits
        case 1:
            self = .captureOffsets
        case 2:
            self = .captureEnds
        case 3:
            self = .releaseCommits
        case 4:
            self = .confirmLeadership
        case 5:
            self = .upload
        case 6:
            self = .notePublished
        case let number: throw EntryCodingError(unknownKind: number, of: "a recovery step")
        }
    }

    package func write(to writer: inout EntryWriter) {
        switch self {
        case .holdCommits:
            writer.int(UInt8(0))
        case .captureOffsets:
            writer.int(UInt8(1))
        case .captureEnds:
            writer.int(UInt8(2))
        case .releaseCommits:
            writer.int(UInt8(3))
        case .confirmLeadership:
            writer.int(UInt8(4))
        case .upload:
            writer.int(UInt8(5))
        case .notePublished:
            writer.int(UInt8(6))
        }
    }
}

/// What the leader of a Raft group has reported for a recovery point.
package struct RecoveryMark: PeerValue, Equatable {
    package var group: RaftGroupID
    /// The leader's term.
    package var term: UInt64
    /// For a partition, its high watermark. For a transaction shard, the number of commits whose markers are not all written. For a group
    /// shard, the number of its groups.
    package var value: Int64
    /// A partition's last stable offset. For a group shard, 1 if it has share groups.
    package var stableOffset: Int64

    package init(group: RaftGroupID, term: UInt64 = 0, value: Int64 = 0, stableOffset: Int64 = 0) {
        self.group = group
        self.term = term
        self.value = value
        self.stableOffset = stableOffset
    }

    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let group = try RaftGroupID(from: &reader)
        let term = try UInt64(from: &reader)
        let value = try Int64(from: &reader)
        let stableOffset = try Int64(from: &reader)
        self.init(group: group, term: term, value: value, stableOffset: stableOffset)
    }

    package func write(to writer: inout EntryWriter) {
        self.group.write(to: &writer)
        self.term.write(to: &writer)
        self.value.write(to: &writer)
        self.stableOffset.write(to: &writer)
    }
}

/// Requests the committed offsets that a shard captured for an attempt. The response is nil if the node no longer has them.
package struct RecoveryOffsetsCall: PeerCall {
    package static let kind: UInt8 = 171
    package typealias Response = ByteBuffer?
    package typealias ResponseEncoding = OwnEncoding<Response>
    package static let responseRepeatsKind = true
    package static let failsWithNode = true

    package var attempt: UInt64
    package var shard: RaftGroupID
    /// The topics whose offsets are wanted.
    package var topics: [String]

    package init(attempt: UInt64, shard: RaftGroupID, topics: [String]) {
        self.attempt = attempt
        self.shard = shard
        self.topics = topics
    }

    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let attempt = try UInt64(from: &reader)
        let shard = try RaftGroupID(from: &reader)
        let topics = try [String](from: &reader)
        self.init(attempt: attempt, shard: shard, topics: topics)
    }

    package func write(to writer: inout EntryWriter) {
        self.attempt.write(to: &writer)
        self.shard.write(to: &writer)
        self.topics.write(to: &writer)
    }
}
