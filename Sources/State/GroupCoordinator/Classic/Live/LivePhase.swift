import Environment

/// A group's state as its clients see it.
enum LivePhase {
    /// The group has no members, but may have pending member ids.
    case empty
    /// A rebalance is collecting JoinGroup requests.
    case preparing(Preparing)
    /// The generation is formed and logged; the leader's assignment is awaited.
    case completing(Syncing)
    /// Assigned. Members that have not fetched their assignment yet are still awaited.
    case stable(Syncing)

    struct Preparing {
        /// Dynamic members that have not rejoined by then are removed.
        var deadline: Instant
        /// Set only if the group was empty. No member has to rejoin then, but more new members may arrive.
        var gathering: Gathering?
        var draft: RebalanceDraft
    }

    /// The short wait for further members of a group that was empty.
    struct Gathering {
        var quietUntil: Instant
        var until: Instant
    }

    struct Syncing {
        /// When the generation was formed.
        var since: Instant
        /// Members that have not sent SyncGroup by then are removed.
        var deadline: Instant
    }
}
