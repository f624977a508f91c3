public import Environment
public import NIOCore

/// The members of a group.
///
/// A configuration takes effect as soon as its entry is in the log, committed or not (Raft §6). While ``outgoing`` is not empty, the
/// configuration is *joint*: elections and commits need a majority of ``voters`` and a majority of ``outgoing``.
public struct Configuration: Hashable, Sendable, CustomStringConvertible {
    /// Sorted, without duplicates.
    public private(set) var voters: [VoterID]
    /// The voters before the change in progress, or empty if there is none. Sorted, without duplicates.
    public private(set) var outgoing: [VoterID]
    /// Members that receive the log, but neither vote nor count toward a quorum. Sorted, without duplicates, and disjoint from ``voters``.
    /// In a joint configuration, a voter that is being demoted is both a learner and in ``outgoing``.
    public private(set) var learners: [VoterID]

    /// The lists may be unsorted and contain duplicates. An id in both `voters` and `learners` becomes a voter.
    public init(voters: [VoterID], outgoing: [VoterID] = [], learners: [VoterID] = []) {
        self.voters = Self.ordered(voters)
        self.outgoing = Self.ordered(outgoing)
        self.learners = Self.ordered(learners.filter { !voters.contains($0) })
    }

    public var isJoint: Bool { !outgoing.isEmpty }

    /// Whether `id` is an incoming or outgoing voter.
    public func isVoter(_ id: VoterID) -> Bool { voters.contains(id) || outgoing.contains(id) }
    public func isMember(_ id: VoterID) -> Bool { isVoter(id) || learners.contains(id) }

    /// Whether `id` is the only voter. It is then a quorum by itself, and needs no election or heartbeat timers.
    func isSingleVoter(_ id: VoterID) -> Bool { outgoing.isEmpty && voters.count == 1 && voters[0] == id }

    /// The configuration that follows this joint one when the change completes.
    var completed: Configuration { Configuration(voters: voters, learners: learners) }

    /// The configuration that follows this joint one when the change is cancelled: the old voters. The new voters stay as learners, because
    /// copying the log to them may have been expensive. The host can remove them with another change.
    var reverted: Configuration { Configuration(voters: outgoing, learners: learners + voters.filter { !outgoing.contains($0) }) }

    /// How many voters are added or removed between two configurations that are not joint.
    func voterDifference(to other: Configuration) -> Int {
        voters.count { !other.voters.contains($0) } + other.voters.count { !voters.contains($0) }
    }

    /// All members without duplicates: the voters, then the remaining outgoing voters, then the remaining learners.
    var members: [VoterID] {
        var all = voters
        all += outgoing.filter { !voters.contains($0) }
        all += learners.filter { !outgoing.contains($0) }
        return all
    }

    public var description: String {
        func list(_ ids: [VoterID]) -> String { ids.map(\.description).joined(separator: " ") }
        return "(" + list(voters) + ")" + (isJoint ? "&&(" + list(outgoing) + ")" : "")
            + (learners.isEmpty ? "" : " learners (" + list(learners) + ")")
    }

    private static func ordered(_ ids: [VoterID]) -> [VoterID] {
        var sorted = ids.sorted()
        var last: VoterID?
        sorted.removeAll { id in
            defer { last = id }
            return id == last
        }
        return sorted
    }
}

/// The encoding of a configuration, for `.configuration` entries and stored ``SnapshotMark``s: a version byte (1), then the voters,
/// outgoing voters and learners. Each list is a 16-bit count followed by 12 bytes per member (node, directory), big-endian.
extension Configuration {
    /// A longer list fails to decode. In practice a group has at most 7 voters, and at most one learner per node.
    public static let membersMax = 4096

    public func encode(into buffer: inout ByteBuffer) {
        buffer.writeInteger(UInt8(1))
        for list in [voters, outgoing, learners] {
            // Checked when proposed: see `proposeConfiguration`.
            buffer.writeInteger(UInt16(truncatingIfNeeded: list.count))
            for id in list {
                buffer.writeInteger(id.node.rawValue)
                buffer.writeInteger(id.directory)
            }
        }
    }

    /// Reads one configuration and moves the reader index past it.
    /// - Returns: nil if the bytes are malformed or have an unknown version. The reader index is then unspecified.
    public init?(reading buffer: inout ByteBuffer) {
        guard buffer.readInteger(as: UInt8.self) == 1 else { return nil }
        guard let voters = Self.readList(&buffer), let outgoing = Self.readList(&buffer), let learners = Self.readList(&buffer),
            !voters.isEmpty
        else { return nil }
        self.init(voters: voters, outgoing: outgoing, learners: learners)
    }

    /// Decodes an entry's payload. Nil unless the payload is exactly one configuration.
    public init?(decoding payload: ByteBuffer) {
        var rest = payload
        self.init(reading: &rest)
        if rest.readableBytes > 0 { return nil }
    }

    private static func readList(_ buffer: inout ByteBuffer) -> [VoterID]? {
        guard let count = buffer.readInteger(as: UInt16.self).map(Int.init), count <= membersMax, count * 12 <= buffer.readableBytes else {
            return nil
        }
        var list: [VoterID] = []
        list.reserveCapacity(count)
        for _ in 0..<count {
            guard let node = buffer.readInteger(as: Int32.self), let directory = buffer.readInteger(as: UInt64.self) else { return nil }
            list.append(VoterID(node: NodeID(node), directory: directory))
        }
        return list
    }
}
