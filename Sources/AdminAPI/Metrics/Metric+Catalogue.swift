// Every family that a node tells.

extension Metric {
    // MARK: Node

    static let info = Metric(.gauge, "martlet_info", "node", "cluster", "version", help: "Always 1; its labels say which node this is.")
    static let ready = Metric(.gauge, "martlet_ready", help: "1 while clients may come, as /ready says.")
    static let peerUp = Metric(.gauge, "martlet_peer_up", "peer", help: "Whether another node of the cluster is heard from (1) or not (0).")
    static let certificateExpiry = Metric(
        .gauge, "martlet_certificate_expiry_timestamp_seconds", "file",
        help: "When the certificate in use ends, in seconds since 1970. The file is where it was read.")
    static let metadataAge = Metric(
        .gauge, "martlet_metadata_age_seconds",
        help: "How old the rules, quotas and settings may be that this node goes by: the time since it last heard who leads the metadata.")
    static let diskFree = Metric(.gauge, "martlet_disk_free_bytes", help: "Bytes that can still be written where the data lies.")
    static let recordMemory = Metric(
        .gauge, "martlet_record_memory_bytes", "kind",
        help:
            "Bytes of records in memory: requests not yet answered, entries of partitions' logs, answers not yet taken, what waits for other nodes (peers), "
            + "the newest records of partitions (tails).")
    static let recordMemoryMax = Metric(
        .gauge, "martlet_record_memory_limit_bytes", "kind", help: "What each kind may have, of limits.memory.bytes-max.")
    static let omitted = Metric(
        .gauge, "martlet_metrics_omitted_series",
        help: "Series left out of this page, since a metric has more than it may have. Should be 0.")

    static let node = [info, ready, peerUp, metadataAge, certificateExpiry, diskFree, recordMemory, recordMemoryMax, omitted]

    // MARK: Clients

    static let requests = Metric(
        .counter, "martlet_requests_total", "api", "error", help: "Requests answered, by the first error in the answer; NONE for success.")
    static let requestDuration = Metric(
        .histogram, "martlet_request_duration_seconds", "api",
        help: "From reading a request to its answer. Fetch, JoinGroup, SyncGroup and Heartbeat include the time that they wait by design.")
    static let requestBytesInFlight = Metric(
        .gauge, "martlet_request_bytes_in_flight", help: "Bytes of requests read and not yet answered.")
    static let received = Metric(.counter, "martlet_received_bytes_total", help: "Bytes received from clients.")
    static let sent = Metric(.counter, "martlet_sent_bytes_total", help: "Bytes sent to clients.")
    static let connections = Metric(.gauge, "martlet_connections", help: "Client connections open now.")
    static let connectionsOpened = Metric(.counter, "martlet_connections_opened_total", help: "Client connections let in.")
    static let connectionsRefused = Metric(
        .counter, "martlet_connections_refused_total", "reason",
        help: "Client connections not let in, since there are as many as there may be: on the node, or from the address.")
    static let handshakesFailed = Metric(
        .counter, "martlet_tls_handshakes_failed_total",
        help: "Connections to TLS listeners that ended before TLS stood: the log says why. Bare port checks are among them.")
    static let connectionsThrottled = Metric(
        .counter, "martlet_connections_throttled_total",
        help: "How often reading from a client stopped for a while, since too much that it, or all together, had asked for was under way.")
    static let quotaRests = Metric(
        .counter, "martlet_quota_rest_seconds_total", "quota", "user", "client_id", "address",
        help: "How long clients beyond a quota had to rest. Only those that did are told, by what the quota counts for.")
    static let connectionsClosed = Metric(
        .counter, "martlet_connections_closed_total", "reason",
        help: "Client connections that ended: closed by the client, broken by the network, or closed by this node for a reason.")

    static let clients = [
        requests, requestDuration, requestBytesInFlight, received, sent, connections, connectionsOpened, connectionsRefused,
        connectionsThrottled, handshakesFailed, connectionsClosed, quotaRests,
    ]

    // MARK: Consumer groups

    static let groupCount = Metric(.gauge, "martlet_groups", "state", help: "Consumer groups that this node coordinates.")
    static let groupState = Metric(
        .gauge, "martlet_group_state", "group", "state", help: "Always 1; the label says in which state the group is.")
    static let groupMembers = Metric(.gauge, "martlet_group_members", "group", help: "Members of the group.")
    static let groupGeneration = Metric(
        .gauge, "martlet_group_generation", "group", help: "Number of the group's generation: grows with each rebalance.")
    static let groupRebalances = Metric(
        .counter, "martlet_group_rebalances_total", "group", "cause",
        help: "Rebalances that ended in a generation, by what began them, since this node coordinates the group.")
    static let groupCommits = Metric(
        .counter, "martlet_group_committed_offsets_total", "group",
        help: "Offsets that the group has committed, one a partition and commit, since this node coordinates it.")
    static let groupOffset = Metric(
        .gauge, "martlet_group_offset", "group", "topic", "partition",
        help: "The offset that the group has committed: the next record that it will read. Its rate is that of consuming.")
    static let groupLag = Metric(
        .gauge, "martlet_group_lag_records", "group", "topic", "partition",
        help:
            "Records between the committed offset and the end of the partition, of those that still exist. The offset is read first, then the end, "
            + "from the partition's leader (from a replica here if that does not answer): never negative.")
    static let groupLagTime = Metric(
        .gauge, "martlet_group_lag_seconds", "group", "topic", "partition",
        help:
            "How long ago the first record that the group has still to read was written, by the record's own timestamp; 0 if it has read all. Within a "
            + "batch that of the newest record counts. Of what is no longer in memory, the index of the segment may tell a somewhat older time."
    )
    static let rebalanceJoin = Metric(
        .histogram, "martlet_rebalance_join_duration_seconds",
        help: "From what begins a rebalance to the new generation: waiting for members to join.")
    static let rebalanceSync = Metric(
        .histogram, "martlet_rebalance_sync_duration_seconds", help: "From a new generation to its assignment by the member that leads.")

    static let groups = [
        groupCount, groupState, groupMembers, groupGeneration, groupRebalances, groupCommits, groupOffset, groupLag, groupLagTime,
        rebalanceJoin,
        rebalanceSync,
    ]

    // MARK: Transactions

    static let transactionalIDs = Metric(
        .gauge, "martlet_transactional_ids", "state",
        help: "Transactional ids that this node coordinates, by state: open ones hold back consumers with isolation.level=read_committed.")
    static let oldestTransaction = Metric(
        .gauge, "martlet_oldest_transaction_seconds",
        help: "How long the oldest open transaction that this node coordinates has been open; 0 if there is none.")
    static let transactionsEnded = Metric(
        .counter, "martlet_transactions_ended_total", "outcome",
        help: "Transactions that were committed or aborted, since this node coordinates them.")

    static let transactions = [transactionalIDs, oldestTransaction, transactionsEnded]

    // MARK: Topics

    static let topicBytes = Metric(
        .gauge, "martlet_topic_bytes", "topic", help: "Bytes of the topic's records on this node, of all replicas here.")
    static let partitionEnd = Metric(
        .gauge, "martlet_partition_end_offset", "topic", "partition",
        help: "The offset that the next record gets, of partitions that this node leads. Its rate is that of producing.")
    static let partitionStart = Metric(
        .gauge, "martlet_partition_start_offset", "topic", "partition",
        help: "The first offset that still exists, of partitions that this node leads: it grows as retention takes records away.")
    static let compactionDirty = Metric(
        .gauge, "martlet_compaction_dirty_bytes", "topic",
        help: "Bytes of a compacted topic that were not compacted yet, of all replicas here.")
    static let compactionSaved = Metric(
        .counter, "martlet_compaction_saved_bytes_total", "topic", help: "Bytes that compaction took away on this node.")
    static let compactionLast = Metric(
        .gauge, "martlet_compaction_last_timestamp_seconds", "topic",
        help: "When a replica of the topic was last compacted here, in seconds since 1970.")
    static let compactionFailing = Metric(
        .gauge, "martlet_compaction_failing_partitions", "topic",
        help: "Partitions of the topic whose last compaction here failed: the log says why.")
    static let archiveBytes = Metric(
        .gauge, "martlet_archive_bytes", "topic", help: "Bytes of the topic's records in the archive, of partitions that this node leads.")
    static let archiveWaiting = Metric(
        .gauge, "martlet_archive_waiting_bytes", "topic",
        help: "About how many bytes are still to go there: so much would be lost with all nodes' disks.")
    static let archiveFailing = Metric(
        .gauge, "martlet_archive_failing_partitions", "topic",
        help: "Partitions that this node leads and could not send to the archive the last time: the log says why.")
    static let unpublished = Metric(
        .gauge, "martlet_seaweedmq_waiting_records", "topic",
        help: "Records of partitions that this node leads that are not known to be stored in SeaweedMQ.")
    static let segments = Metric(.gauge, "martlet_segments", help: "Segment files of all partitions on this node.")

    static let topics = [
        topicBytes, partitionEnd, partitionStart, compactionDirty, compactionSaved, compactionLast, compactionFailing, archiveBytes,
        archiveWaiting, archiveFailing, unpublished, segments,
    ]

    // MARK: Replication

    static let raftGroups = Metric(
        .gauge, "martlet_raft_groups", "kind", "role",
        help:
            "Raft groups with a member on this node: the metadata, coordinators of consumer groups, partitions. No leader is known of those that are "
            + "leaderless.")
    static let underReplicated = Metric(
        .gauge, "martlet_raft_under_replicated_groups", "kind", help: "Groups led by this node of which a replica is away, or behind.")
    static let elections = Metric(
        .counter, "martlet_raft_elections_won_total", "kind", help: "How often this node has come to lead a group.")
    static let termMax = Metric(
        .gauge, "martlet_raft_term_max", "kind",
        help: "The highest Raft term of the groups with a member here: a group's term grows with each election.")
    static let commitDuration = Metric(
        .histogram, "martlet_raft_commit_duration_seconds", "kind",
        help:
            "From proposing an entry to its being on the disks of a majority and applied, of groups that this node leads. One entry of a group is timed "
            + "at a time.")
    static let followerLag = Metric(
        .gauge, "martlet_raft_follower_lag_entries", "peer",
        help: "The most log entries that the other node lacks of any group led by this one.")
    static let snapshotsComing = Metric(.gauge, "martlet_raft_snapshots_in_transfer", help: "Snapshots on their way to this node.")
    static let snapshotsInstalled = Metric(
        .counter, "martlet_raft_snapshots_installed_total", help: "Snapshots that have brought replicas on this node up to date.")
    static let snapshotBytesSent = Metric(
        .counter, "martlet_raft_snapshot_sent_bytes_total", help: "Bytes of snapshots that this node has given to others.")
    static let journalSync = Metric(
        .histogram, "martlet_journal_sync_duration_seconds",
        help: "How long the disk takes to make the journal durable: every write waits for it.")
    static let journalWritten = Metric(.counter, "martlet_journal_written_bytes_total", help: "Bytes written to the journal.")
    static let journalBytes = Metric(.gauge, "martlet_journal_bytes", help: "Bytes that the journal holds.")
    static let journalPending = Metric(
        .gauge, "martlet_journal_uncheckpointed_bytes", help: "Bytes of journal entries that a restart would have to read again.")

    static let replication = [
        raftGroups, underReplicated, elections, termMax, commitDuration, followerLag, snapshotsComing, snapshotsInstalled,
        snapshotBytesSent, journalSync, journalWritten,
        journalBytes, journalPending,
    ]

    // MARK: Process, under the names that all of Prometheus' clients have for them

    static let processor = Metric(.counter, "process_cpu_seconds_total", help: "Processor time used, in user code and in the kernel.")
    static let resident = Metric(.gauge, "process_resident_memory_bytes", help: "Memory resident now, mapped files included.")
    static let virtual = Metric(.gauge, "process_virtual_memory_bytes", help: "Address space in use.")
    static let descriptors = Metric(.gauge, "process_open_fds", help: "Files and sockets open now.")
    static let descriptorsMax = Metric(.gauge, "process_max_fds", help: "Files and sockets that may be open at a time.")
    static let startTime = Metric(.gauge, "process_start_time_seconds", help: "When the process began, in seconds since 1970.")

    static let process = [processor, resident, virtual, descriptors, descriptorsMax, startTime]
}
