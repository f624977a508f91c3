import Environment

/// What is left to remove of committed offsets: known to the leader alone, since only what it decides is logged.
struct OffsetUpkeep {
    enum Expiry {
        /// The next look at all groups.
        case waiting(until: Instant)
        /// Groups that may have something to expire, in falling order of name.
        case sweeping([String])
    }

    /// Topics that were deleted, and the groups yet to be freed of them, in falling order of name.
    struct Forgotten {
        /// What was committed until that time. The rest belongs to a new topic of the name.
        let topics: [String: WallTime]
        var groups: [String]
    }

    /// nil: this node does not lead.
    var expiry: Expiry?
    /// The oldest first.
    var forgotten: [Forgotten] = []

    /// When there is something to do.
    var nextDeadline: Instant? {
        if !forgotten.isEmpty { return Self.atOnce }
        return switch expiry {
        case .waiting(let until): until
        case .sweeping: Self.atOnce
        case nil: nil
        }
    }

    private static let atOnce = Instant(nanoseconds: .min)
}
