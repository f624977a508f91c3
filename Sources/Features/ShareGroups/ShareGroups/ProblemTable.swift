package import Environment

// The health problems of this feature. After a change, run `scripts/generate/problem-codes`.

extension NodeProblem.Kind {
    /// A share group's dead letters cannot be written. Their records stay unfinished. Remedy: Create the dead-letter topic with
    /// `errors.deadletterqueue.group.enable=true`, or fix the reported cause. Alert: MartletDeadLettersStalled.
    package static let deadLettersStalled = Self("dead_letters_stalled", .warning, mayStop: .anyNode)
    /// Retention or DeleteRecords has removed records in the last hour that a share group had not finished. Remedy: Add workers or raise
    /// the topic's retention. If the group is unused, delete it. Alert: MartletUnfinishedRecordsDeleted.
    package static let unfinishedRecordsDeleted = Self("unfinished_records_deleted", .warning, mayStop: .anyNode)
}
