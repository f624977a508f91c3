import NIOCore

/// The times of the steps of a rebalance, as its members saw them.
struct RebalanceTimeline {
    /// When the rebalance was triggered.
    var begun = NIODeadline.now()
    var lastJoinSent = NIODeadline.now()
    var lastJoinAnswered = NIODeadline.now()
    var lastSyncSent = NIODeadline.now()
    var lastSyncAnswered = NIODeadline.now()

    /// The time spent in the coordinator and the network, excluding the wait for members: from the last JoinGroup request to the last
    /// response, plus the same for SyncGroup.
    var coordinator: TimeAmount {
        max(.zero, lastJoinAnswered - lastJoinSent) + max(.zero, lastSyncAnswered - lastSyncSent)
    }

    /// The time from the trigger to the last SyncGroup response.
    var total: TimeAmount { lastSyncAnswered - begun }
}
