import Environment

/// Where a group stands, as its clients see it.
enum LivePhase {
    /// No members; at most ids given out and not used.
    case empty
    /// A rebalance: joins are collected.
    case preparing(Preparing)
    /// The generation is formed and logged; the leader's assignment is awaited.
    case completing(Syncing)
    /// Assigned. Members that have not fetched their assignment yet are still awaited.
    case stable(Syncing)

    struct Preparing {
        /// Who has not joined by then is dropped.
        var deadline: Instant
        /// Of a group that was empty: nobody is missed, but others may come. nil otherwise.
        var gathering: Gathering?
        var draft: RebalanceDraft
    }

    /// The short wait for further members of a group that was empty.
    struct Gathering {
        var quietUntil: Instant
        var until: Instant
    }

    struct Syncing {
        /// Since when: the forming of the generation.
        var since: Instant
        /// Who has not sent SyncGroup by then is dropped.
        var deadline: Instant
    }
}
