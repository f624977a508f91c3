import Environment

/// The configurations of the in-memory log: one for its start, and one for each later configuration entry. The newest one applies, so a
/// truncation restores the previous one (Raft §6).
struct MembershipHistory: Sendable {
    private var base: Configuration
    private var later: [(index: LogIndex, configuration: Configuration)] = []

    init(base: Configuration) { self.base = base }

    var current: Configuration { later.last?.configuration ?? base }
    /// The index of the current configuration's entry. Nil if the in-memory log starts with that configuration.
    var currentIndex: LogIndex? { later.last?.index }
    /// The configuration before the current one.
    var previous: Configuration? { later.isEmpty ? nil : (later.dropLast().last?.configuration ?? base) }

    func configuration(at index: LogIndex) -> Configuration { later.last { $0.index <= index }?.configuration ?? base }

    /// Whether the configuration at `index` is not joint, and all later ones differ from it only in their learners.
    func keepsVoters(after index: LogIndex) -> Bool {
        let first = configuration(at: index)
        return !first.isJoint
            && later.allSatisfy { $0.index <= index || !$0.configuration.isJoint && $0.configuration.voters == first.voters }
    }

    /// The index of the entry that removed a member from the group after it had last been a voter. Nil if the log has no such entry.
    func removal(ofFormerVoter member: VoterID) -> LogIndex? {
        guard !later.isEmpty else { return nil }
        let lastVoting = later.lastIndex { $0.configuration.isVoter(member) }
        guard lastVoting != nil || base.isVoter(member) else { return nil }
        return later[(lastVoting ?? 0)...].first { !$0.configuration.isMember(member) }?.index
    }

    mutating func append(_ configuration: Configuration, at index: LogIndex) { later.append((index, configuration)) }

    mutating func truncate(from index: LogIndex) {
        while let newest = later.last, newest.index >= index { later.removeLast() }
    }

    mutating func compact(to index: LogIndex) {
        guard let first = later.first, first.index <= index else { return }
        base = configuration(at: index)
        later.removeAll { $0.index <= index }
    }

    mutating func reset(to configuration: Configuration) {
        base = configuration
        later = []
    }
}
