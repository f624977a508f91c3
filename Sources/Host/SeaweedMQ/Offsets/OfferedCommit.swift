import Environment

/// What was last offered to a file of the gateway, and when its translation must be checked again.
///
/// The translation of an unchanged commit changes only if its records are published later or again. So the pause between two checks is as
/// long as the translation has stayed the same, and an idle group costs the filer almost nothing.
struct OfferedCommit {
    static let pauseMax: Duration = .seconds(60)

    let number: Int64
    private(set) var checkedAt: Instant
    private let commit: PublishedCommit
    private let generation: Int64
    private let changedAt: Instant

    init(_ commit: PublishedCommit, by map: MQOffsetMap, at now: Instant) {
        self.commit = commit
        number = map.number(for: commit.offset)
        generation = map.generation
        changedAt = now
        checkedAt = now
    }

    func isDue(_ current: PublishedCommit, at now: Instant) -> Bool {
        current != commit || now - checkedAt >= min(checkedAt - changedAt, Self.pauseMax)
    }

    /// Notes a check, unless it has found a change.
    /// - Returns: whether nothing has changed.
    mutating func confirm(_ new: OfferedCommit) -> Bool {
        guard new.commit == commit, new.number == number, new.generation == generation else { return false }
        checkedAt = new.checkedAt
        return true
    }
}
