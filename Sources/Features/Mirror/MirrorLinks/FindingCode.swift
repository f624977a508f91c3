import PeerCalls

/// The table of a link's findings. A new finding is one declaration here, from which `scripts/generate/problem-codes` updates the manual.
///
/// No finding keeps a node from stopping: a blocker blocks only the mirror command that reports it.
struct FindingCode {
    let text: String
    /// The usual severity. The comment on a code says when a command raises or lowers it.
    let severity: MirrorFinding.Severity

    private init(_ text: String, _ severity: MirrorFinding.Severity) {
        self.text = text
        self.severity = severity
    }

    // MARK: - The source and the copy

    /// The link cannot reach its source. Remedy: Check the source, or run `martlet mirror update`. If it is lost, run `martlet mirror
    /// promote --force`.
    static let sourceUnavailable = Self("source-unavailable", .blocker)
    /// The source has lost, compacted or replaced records of a partition, so its copy has stopped. Remedy: Run `martlet mirror recopy
    /// --topics`, or keep the copy with `martlet mirror promote --force --topics`.
    static let partitionStopped = Self("partition-stopped", .blocker)
    /// A partition's copy makes no progress, or its records can no longer be written back to the source. Remedy: Check the source, and the
    /// ACLs of the link's user there. After a revert, follow the advice in the message.
    static let partitionStalled = Self("partition-stalled", .warning)
    /// No leader has reported for a mirrored partition. It is a warning in a forced promotion. Remedy: Run `martlet cluster status`.
    static let partitionUnavailable = Self("partition-unavailable", .blocker)
    /// A recopy discards records that the source no longer has. Remedy: Save those records first if you need them.
    static let partitionDiscarded = Self("partition-discarded", .warning)
    /// The command would delete or recopy a topic that is protected from deletion. Remedy: Set `deletion.protection.enable=false` with
    /// `martlet topics alter`.
    static let topicProtected = Self("topic-protected", .blocker)
    /// A stopped partition is still saving the records that the source lacks. Remedy: Repeat the recopy later.
    static let recordsUnsaved = Self("records-unsaved", .blocker)
    /// Records that only one cluster had were saved to a file and discarded. Remedy: Check the file that the message names, and produce the
    /// records that you need again.
    static let recordsSaved = Self("records-saved", .warning)

    // MARK: - Topics

    /// An expression in `--topics` matches no mirrored topic yet. Remedy: Match whole names, as `orders.*` does, and allow the link's user
    /// Describe on the topics.
    static let noTopics = Self("no-topics", .warning)
    /// The link is still creating topics. Remedy: Wait.
    static let topicsPending = Self("topics-pending", .note)
    /// Topics no longer match the link, but stay mirrors. Remedy: Promote or delete them.
    static let topicsKept = Self("topics-kept", .note)
    /// The source may hide topics from the link, such as the changelogs of Kafka Streams. Remedy: Allow the link's user Describe on all
    /// topics.
    static let topicsHidden = Self("topics-hidden", .warning)
    /// The link's user lacks a permission on a topic of the source. Remedy: Allow it Read and DescribeConfigs on the topic, and Write
    /// unless the link is `--read-only`.
    static let topicDenied = Self("topic-denied", .blocker)
    /// A topic is deleted on the source, or hidden from the link's user. It blocks a recopy. Remedy: Check the source's ACLs. Or delete the
    /// topic here too, or keep it with `martlet mirror promote --force --topics`.
    static let topicMissing = Self("topic-missing", .warning)
    /// This cluster rejects the creation of a topic, or a change to it. Remedy: Remove the reported cause. The link retries by itself.
    static let topicRejected = Self("topic-rejected", .blocker)
    /// A topic is not copied, because it was deleted here. Remedy: To mirror it again, run `martlet mirror recopy --topics`.
    static let topicDeleted = Self("topic-deleted", .note)
    /// A topic is not copied, because it appeared after the link's promotion. Remedy: To mirror it, name it in `martlet mirror update
    /// --topics`.
    static let topicLate = Self("topic-late", .warning)
    /// A topic is not copied, because this cluster accepts its writes. Remedy: None is needed.
    static let topicLocal = Self("topic-local", .note)
    /// This cluster has another topic with the name of one on the source. Remedy: Delete the local topic, or run `martlet mirror update
    /// --exclude-topics`.
    static let topicExists = Self("topic-exists", .blocker)
    /// A client has created a topic here that the source also has, so its records are split between the clusters. It is a warning after
    /// the link's promotion. Remedy: Delete the local topic, and add the source's with `martlet mirror update --topics`. If the two are
    /// unrelated, name it in `--exclude-topics`.
    static let topicOnBothSides = Self("topic-on-both-sides", .blocker)
    /// A topic was deleted and created again on the source. Remedy: Stop its consumers here, and delete the local topic to mirror the new
    /// one. Or keep it with `martlet mirror promote --force --topics`.
    static let topicRecreated = Self("topic-recreated", .blocker)
    /// A topic uses tiered storage on the source, but keeps all its records on the nodes' disks here. Remedy: Enable tiered storage for it
    /// with `martlet topics alter`.
    static let topicTiered = Self("topic-tiered", .warning)
    /// A topic has another id than on the source, because an earlier copy had that id. Remedy: Restart franz-go clients when they move.
    static let topicIDDiffers = Self("topic-id-differs", .note)
    /// A topic is not copied while a restore from tiered storage is in progress. Remedy: Finish the restore.
    static let restorePending = Self("restore-pending", .warning)
    /// A topic has settings or values that Martlet does not support. It blocks a planned promotion without `--ignore-clients`. Remedy:
    /// Delete them on the source. If its applications do not depend on them and nothing else blocks, add `--ignore-clients`.
    static let settingNotCopied = Self("setting-not-copied", .warning)
    /// The source has the topic of an external schema registry, which the link does not copy. Remedy: To use this cluster's registry, run
    /// `martlet schemas import` before consumers move.
    static let schemasNotCopied = Self("schemas-not-copied", .note)
    /// This cluster lacks schemas of a Martlet source, or cannot read them, or has none for a topic that validates its records. It blocks a
    /// planned promotion and a reversal. Remedy: Run `martlet schemas import`. The link's user needs Read on the source's subjects.
    static let schemasMissing = Self("schemas-missing", .warning)
    /// This cluster and a Martlet source have different schemas with the same id. It blocks a planned promotion, and in a mirrored
    /// topic's subjects also the creation of the link. Remedy: Run `martlet schemas import --context`.
    static let schemasDiffer = Self("schemas-differ", .warning)

    // MARK: - Imports from SeaweedMQ

    /// SeaweedMQ has records that the import does not read. It blocks a planned promotion. Remedy: Follow the advice in the message,
    /// or accept the loss with `martlet mirror promote --accept-differences`.
    static let historyUnread = Self("history-unread", .warning)
    /// A partition in SeaweedMQ has a file that is encrypted or has an unknown name. The import waits where its records may belong.
    /// Remedy: Follow the advice in the message, or give up these records with `martlet mirror promote --force`.
    static let fileUnreadable = Self("file-unreadable", .blocker)
    /// A SeaweedMQ broker has acknowledged records that are in no log file. It blocks a planned promotion. Remedy: Stop the publishers
    /// and repeat the command. If the broker has lost them in a crash, add `--accept-differences`.
    static let brokerAhead = Self("broker-ahead", .warning)
    /// A SeaweedMQ broker has not reported its end offsets. It blocks a planned promotion. Remedy: Start the broker and repeat the
    /// command, or add `--accept-differences`.
    static let brokerUnavailable = Self("broker-unavailable", .warning)
    /// An imported topic has other offsets or other bytes than at SeaweedMQ's Kafka gateway. It blocks a planned promotion. Remedy: Check
    /// its applications, and run `martlet mirror promote --accept-differences`.
    static let importDiffers = Self("import-differs", .warning)
    /// The controller has not checked an imported topic's files and schemas recently. It blocks a planned promotion. Remedy: Wait. If
    /// that lasts, see the controller's log.
    static let importUnchecked = Self("import-unchecked", .note)
    /// The import of a topic waits for the schemas of its rows. Remedy: Run `martlet schemas import` with the gateway's registry.
    static let rowSchemaMissing = Self("row-schema-missing", .blocker)

    // MARK: - ACLs, quotas and users

    /// ACLs are not copied. It blocks a planned promotion if only the source has any, or it rejects the request. Remedy: Run `martlet
    /// mirror update --acls`, allow the link's user Describe on the source cluster, or promote with `--accept-differences`.
    static let aclsNotCopied = Self("acls-not-copied", .warning)
    /// Quotas are not copied. It blocks a planned promotion if only the source has any, or it rejects the request. It is a note if the
    /// source's security is disabled. Remedy: Run `martlet mirror update --quotas`, allow the link's user DescribeConfigs on the source
    /// cluster, or promote with `--accept-differences`.
    static let quotasNotCopied = Self("quotas-not-copied", .warning)
    /// Clients that the source denies could use its topics through this cluster. It blocks the command that would cause that. Remedy:
    /// Enable ACLs here, and let the link copy the source's. To accept it, add the link to `mirror.open.access.links`.
    static let accessOpened = Self("access-opened", .warning)
    /// The source has ACLs that would also apply to this cluster's own topics, groups or administration. Remedy: Check them, and give
    /// `martlet mirror create` the flag `--acls` or `--no-acls`.
    static let aclsBeyondLink = Self("acls-beyond-link", .note)
    /// The source hides its SCRAM users from the link, and may hide groups. Remedy: Allow the link's user Describe on the source cluster
    /// and its groups.
    static let clusterDenied = Self("cluster-denied", .warning)
    /// The source does not list its SCRAM users. Remedy: Check that the applications' users exist here.
    static let usersUnknown = Self("users-unknown", .note)
    /// SCRAM users of the source do not exist here. Kafka does not export passwords. Remedy: Create them with `martlet users`.
    static let usersMissing = Self("users-missing", .warning)

    // MARK: - Groups

    /// The link cannot read the source's groups, so their offsets may be old. It is a warning in the status, in a reversal and with
    /// `--ignore-clients`. Remedy: Check both clusters. If the source is lost, run `martlet mirror promote --force`.
    static let groupsUnknown = Self("groups-unknown", .blocker)
    /// The source may hide groups from the link. It is a warning with `--ignore-clients`, and if the link selects its groups. Remedy: Allow
    /// the link's user Describe on all groups, or name those that it may describe in `--groups`.
    static let groupsHidden = Self("groups-hidden", .blocker)
    /// A group still runs on the source. It is a warning with `--ignore-clients` and when the link is deleted, and a note in a reversal.
    /// A group that commits without members counts until it has moved, or has committed nothing for ten times
    /// `limits.links.group-quiet-ms` and for three times its longest pause. Kafka Connect and other groups that name no topics always
    /// count. Remedy: Point its consumers at this cluster. Run `martlet mirror move-group` if it has stopped, or `martlet mirror update
    /// --exclude-groups` if it uses no mirrored topic.
    static let groupOnSource = Self("group-on-source", .blocker)
    /// A group runs in both clusters, so it processes records twice. Remedy: Stop its consumers in one cluster.
    static let groupOnBothSides = Self("group-on-both-sides", .warning)
    /// A group cannot start here yet. It blocks a planned promotion. Remedy: Stop its members on the source. `martlet mirror move-group`
    /// starts it at once, with the offsets copied so far.
    static let groupWaiting = Self("group-waiting", .warning)
    /// A share group would repeat or skip records if it moved with its start offsets. It blocks a planned promotion. Remedy: Follow the
    /// advice in the message, or accept that with `martlet mirror move-group`.
    static let queueUnfinished = Self("queue-unfinished", .warning)
    /// Some groups may lack their settings here: the source does not list those that have never run. Remedy: Allow the link's user
    /// DescribeConfigs on the source cluster and its groups.
    static let groupSettingsHidden = Self("group-settings-hidden", .warning)
    /// A group's offsets or settings are not copied. It blocks a planned promotion, unless the group has moved. Remedy: Remove the
    /// reported cause, accept it with `martlet mirror move-group`, or run `martlet mirror update --exclude-groups`.
    static let groupNotCopied = Self("group-not-copied", .warning)
    /// A group has not gone back to the source yet. Remedy: Stop its consumers here, and start them on the source once the status shows the
    /// group as idle.
    static let groupReturning = Self("group-returning", .warning)
    /// A group cannot move, because topics that it reads, or that hold its dead letters or Kafka Streams' state, are not mirrored. It
    /// blocks a planned promotion, unless the group has moved. Remedy: Add them with `martlet mirror update --topics`. If the group does
    /// not use one, put its full name in `--exclude-topics`.
    static let groupPartlyMirrored = Self("group-partly-mirrored", .warning)
    /// The link has not seen a group that you move. Remedy: Check its name in `martlet mirror status`.
    static let groupUnknown = Self("group-unknown", .warning)
    /// Deleting the link's topics deletes offsets that groups have committed here. Remedy: To copy them to the source, first run `martlet
    /// mirror revert`.
    static let groupMoved = Self("group-moved", .warning)

    // MARK: - Promotion

    /// The mirror lags too much for a planned promotion. Remedy: Wait until `martlet mirror status` shows little lag.
    static let lag = Self("lag", .blocker)
    /// The copy of a partition has not started. Remedy: Check the source, and the ACLs of the link's user there.
    static let copyNotStarted = Self("copy-not-started", .blocker)
    /// Transactions are open on the source. Remedy: Stop transactional applications before the promotion, and start them on this cluster
    /// after it.
    static let openTransaction = Self("open-transaction", .blocker)
    /// A transaction was committed on the source within ten times `limits.links.group-quiet-ms`, so a job may be between two checkpoints.
    /// It is a warning with `--ignore-clients`. Remedy: Stop the application. Then wait, or add `--ignore-clients` if nothing else blocks.
    static let recentTransaction = Self("recent-transaction", .blocker)
    /// Transactional producers have written to a topic. Remedy: Stop them before the promotion, and start them on this cluster after it.
    static let transactionalProducer = Self("transactional-producer", .warning)
    /// The source's transactional ids are not copied, so Flink cannot restore an exactly-once sink here. That needs Kafka 3.0.
    /// It blocks a planned promotion if the source hides the ids. Remedy: Allow the link's user Describe on all transactional
    /// ids, or remove the reported cause and repeat the promotion.
    static let transactionsNotCopied = Self("transactions-not-copied", .warning)
    /// Producers still write directly to the source. It is a warning with `--ignore-clients`. Remedy: Point them at this cluster.
    static let producerOnSource = Self("producer-on-source", .blocker)
    /// Producers have recently written directly to the source. Remedy: Check that they have moved or stopped.
    static let producerWasOnSource = Self("producer-was-on-source", .note)
    /// A producer has written to the source since the promotion. This cluster lacks those records. Remedy: Move the producer, run `martlet
    /// mirror fence`, and copy the records with `scripts/copy-records`.
    static let forgottenProducer = Self("forgotten-producer", .warning)
    /// A topic's last cut-over was given up. It is a blocker in the result of a reversal. Remedy: Remove the reported cause, and run the
    /// command again.
    static let promotionFailed = Self("promotion-failed", .warning)
    /// The link is going back to the source, so it cannot be promoted. Remedy: Run `martlet mirror revert --cancel`.
    static let linkReverting = Self("link-reverting", .blocker)
    /// A fence does not stop super users. Where a topic without ACLs is open to everyone, it also ends all reads. Remedy: Check the
    /// source's super users and consumers first.
    static let fenceLimits = Self("fence-limits", .note)

    // MARK: - Forced promotion

    /// The number of records that a forced promotion loses, as far as it is known. Remedy: If the source is up, promote without `--force`.
    static let estimatedLoss = Self("estimated-loss", .warning)
    /// Clients that still reach the source keep using it after a forced promotion. Remedy: If the source is up, promote without `--force`.
    static let sourceNotStopped = Self("source-not-stopped", .warning)
    /// A running consumer may be past the copied records, and then skips new ones. Remedy: Stop such consumers first, or reset them to the
    /// promotion offsets in `martlet mirror status --partitions`.
    static let consumersPastCopy = Self("consumers-past-copy", .warning)
    /// A forced promotion aborts the open transactions. Remedy: Let the applications repeat them on this cluster.
    static let abortedTransaction = Self("aborted-transaction", .warning)
    /// Only a part of a transaction was copied. Remedy: Check the application's data for the missing part.
    static let tornTransaction = Self("torn-transaction", .warning)
    /// Committed offsets were past the copied records, and are now at their end. Remedy: None is needed.
    static let offsetsLowered = Self("offsets-lowered", .warning)
    /// Some groups' offsets were checked only after the promotion, so they may have skipped new records. Remedy: If producers were running,
    /// see `martlet groups history`.
    static let offsetsCheckedLate = Self("offsets-checked-late", .warning)

    // MARK: - Going back, and deleting a link

    /// A reversed link cannot be reverted. Remedy: Run `martlet mirror reverse` on the other cluster.
    static let linkReversed = Self("link-reversed", .blocker)
    /// The source may have other records at the same offsets, so a revert is not possible. Remedy: If the source is Martlet, run `martlet
    /// mirror reverse`. Otherwise use `scripts/copy-records`.
    static let sourceDiverged = Self("source-diverged", .blocker)
    /// In a reversal, the source saves the records that only it has to files, and discards them. Remedy: Check those files afterwards.
    static let sourceDiscards = Self("source-discards", .warning)
    /// In a revert, records keep their offsets on the source only up to the first transaction or compaction gap. Remedy: Stop the producers
    /// here, and start them on the source once the status shows no lag.
    static let writeBack = Self("write-back", .warning)
    /// Deleting the link ends the copy of new records to the source. Remedy: Stop the producers here, and wait until the status shows no
    /// lag.
    static let writeBackEnds = Self("write-back-ends", .warning)
    /// Topics accept no writes, because a reversal waits for the other cluster. Remedy: Restore the other cluster. If it is lost, run
    /// `martlet mirror promote --force --topics`.
    static let reversalStuck = Self("reversal-stuck", .blocker)
    /// The link cannot be deleted, because some topics are still mirrors. Remedy: Promote them, or add `--delete-topics`.
    static let topicsMirrored = Self("topics-mirrored", .blocker)
    /// The link cannot be deleted during a cut-over. Remedy: Wait, or run `martlet mirror promote --force --topics`.
    static let topicsBusy = Self("topics-busy", .blocker)
}

extension MirrorFinding {
    /// - Parameter severity: replaces the code's usual one.
    init(_ code: FindingCode, _ text: String, remedy: String = "", as severity: Severity? = nil) {
        self.init(severity ?? code.severity, code.text, text, remedy: remedy)
    }
}
