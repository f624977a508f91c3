/// The recurring work of a node. Each job reports its outcome to a ``JobWatch``.
///
/// `scripts/checks/jobs` rejects background work that has no watch, and `FailingJobTests` does not compile until it makes a new job fail.
/// The names are labels of a metric, so a released one never changes.
package enum Job: String, CaseIterable, Sendable {
    case checkpoint
    case retention
    case compaction
    case erasure
    case scrubbing
    /// Saves the small files in which a node keeps what it knows about itself.
    case stateFiles = "state_files"
    case upload
    /// Writes and checks the objects of the archive that are not records.
    case archiveUpkeep = "archive_upkeep"
    case recoveryPoint = "recovery_point"
    case publishing
    case mirror
    case deadLetters = "dead_letters"
    case offsetsTopic = "offsets_topic"
    case schemaRegistry = "schema_registry"
    case auditLog = "audit_log"
    case fileReload = "file_reload"
    case tokenKeys = "token_keys"

    /// Released commands read the failures of these jobs from fields of their own in a node's report, and derive the problem from those.
    var hasOwnReport: Bool { self == .compaction || self == .upload }
}

/// What a job works on.
package enum JobSubject: Hashable, Comparable, Sendable {
    case group(RaftGroupID)
    /// Words for an operator, such as "the journal".
    case named(String)
}
