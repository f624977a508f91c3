// Generated from the settings' declarations. Do not edit. To update: scripts/generate/setting-tables
// swift-format-ignore-file

package import Environment

extension ShareLimits {
    package static let keys: [String: LimitKey] = [
        "limits.shares.dead-letter-stall-max-ms": LimitKey(place: .duration(\.shares.deadLetterStallMax), isTuning: false, meaning: "The longest that writing a dead letter may fail before the node reports `dead_letters_stalled`."),
        "limits.shares.group-sessions-max": LimitKey(place: .count(\.shares.groupSessionsMax), isTuning: false, meaning: "Share sessions of one group on one node. A further one is rejected with `SHARE_SESSION_LIMIT_REACHED`."),
        "limits.shares.ordered-records-max": LimitKey(place: .count(\.shares.orderedRecordsMax), isTuning: false, meaning: "Records that a partition queues by key for one group with `share.ordering=key`, a few for each key. Later records wait."),
        "limits.shares.partition-groups-max": LimitKey(place: .count(\.shares.partitionGroupsMax), isTuning: false, meaning: "Share groups that have state in one partition. A further group is not assigned the partition. Beyond 1,000, a further group also needs half of the memory of share groups to be free."),
        "limits.shares.unfinished-ranges-max": LimitKey(place: .count(\.shares.unfinishedRangesMax), isTuning: false, meaning: "Ranges of unfinished records of one share group in one partition. At the limit the group gets retries, but no new records."),
    ]
}
