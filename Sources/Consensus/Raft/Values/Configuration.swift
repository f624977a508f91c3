public import Environment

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
