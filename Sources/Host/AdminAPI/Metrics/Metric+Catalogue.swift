import PrometheusText

// The metric families that a node exposes.

extension Metric {
    // MARK: Node

    static let info = Metric(.gauge, "martlet_info", "node", "cluster", "version", help: "Always 1. The labels identify this node.")
    static let ready = Metric(.gauge, "martlet_ready", help: "1 while the node is ready for clients, as /ready reports.")
    static let peerUp = Metric(
        .gauge, "martlet_peer_up", "peer", help: "Whether another node of the cluster is reachable (1) or unresponsive (0).")
    static let peerRoundTrip = Metric(
        .gauge, "martlet_peer_round_trip_seconds", "peer",
        help: "The shortest of the last two round trips to another node.")
    static let forwardingStalled = Metric(
        .gauge, "martlet_forwarding_stalled", "peer",
        help: "1 while another node is reachable, but does not respond to the requests that a single-address listener forwards to it.")
    static let certificateExpiry = Metric(
        .gauge, "martlet_certificate_expiry_timestamp_seconds", "file",
        help: "When the certificate in use expires, in seconds since the Unix epoch. The file label names the file that it was read from.")
    static let metadataAge = Metric(
        .gauge, "martlet_metadata_age_seconds",
        help: "How stale this node's ACLs, quotas and settings may be: the time since its last contact with the controller.")
    static let diskFree = Metric(.gauge, "martlet_disk_free_bytes", help: "Free bytes on the disk that holds the data directory.")
    static let diskWritten = Metric(
        .counter, "martlet_disk_written_bytes_total",
        help: "Bytes written to all files in the data directory. The device writes whole pages, so small syncs cost it more.")
    static let recordMemory = Metric(
        .gauge, "martlet_record_memory_bytes", "kind",
        help:
            "Bytes of records in memory, by kind: pending requests, entries of partition logs, responses that clients have not read "
            + "yet, data queued for other nodes (peers), and the newest records of partitions (tails).")
    static let recordMemoryMax = Metric(
        .gauge, "martlet_record_memory_limit_bytes", "kind", help: "Each kind's share of limits.memory.bytes-max, in bytes.")
    static let auditEvents = Metric(
        .counter, "martlet_audit_events_total", "kind", "result",
        help: "Events of the audit log, by result: written, omitted by the rate limit, lost by the output, or skipped as routine.")
    static let omitted = Metric(
        .gauge, "martlet_metrics_omitted_series",
        help: "Series omitted because of a series limit, or lags of unreachable partitions. Should be 0.")

    static let node = [
        info, ready, peerUp, peerRoundTrip, forwardingStalled, metadataAge, certificateExpiry, diskFree, diskWritten, recordMemory,
        recordMemoryMax,
        auditEvents, omitted,
    ]

    // MARK: Clients

    static let requests = Metric(
        .counter, "martlet_requests_total", "api", "error",
        help: "Completed requests, by the first error in the response; NONE for success.")
    static let requestDuration = Metric(
        .histogram, "martlet_request_duration_seconds", "api",
        help:
            "Time from reading a request to its response. Fetch, JoinGroup, SyncGroup and Heartbeat include the time that they wait by design."
    )
    static let requestBytesInFlight = Metric(
        .gauge, "martlet_request_bytes_in_flight", help: "Bytes of requests that were read and have no response yet.")
    static let received = Metric(.counter, "martlet_received_bytes_total", help: "Bytes received from clients.")
    static let sent = Metric(.counter, "martlet_sent_bytes_total", help: "Bytes sent to clients.")
    static let connections = Metric(.gauge, "martlet_connections", help: "Client connections open now.")
    static let connectionsOpened = Metric(.counter, "martlet_connections_opened_total", help: "Client connections accepted.")
    static let connectionsRefused = Metric(
        .counter, "martlet_connections_refused_total", "reason",
        help: "Client connections rejected because the connection limit of the node, the listener or the client's address was reached.")
    static let handshakesFailed = Metric(
        .counter, "martlet_tls_handshakes_failed_total",
        help:
            "Connections to TLS listeners that ended before the handshake completed, including plain port checks. The log gives the reason."
    )
    static let connectionsThrottled = Metric(
        .counter, "martlet_connections_throttled_total",
        help: "How often the node paused reading from a client because that client, or all clients together, had too much in flight.")
    static let quotaRests = Metric(
        .counter, "martlet_quota_rest_seconds_total", "quota", "user", "client_id", "address",
        help: "Time for which clients were throttled for exceeding a quota, by quota entity. Only entities that were throttled are listed.")
    static let connectionsClosed = Metric(
        .counter, "martlet_connections_closed_total", "reason",
        help: "Client connections that ended, by reason: closed by the client, broken by the network, or closed by this node.")

    static let clients = [
        requests, requestDuration, requestBytesInFlight, received, sent, connections, connectionsOpened, connectionsRefused,
        connectionsThrottled, handshakesFailed, connectionsClosed, quotaRests,
    ]

    // MARK: Consumer groups

    static let groupCount = Metric(.gauge, "martlet_groups", "state", help: "Consumer groups that this node coordinates.")
    static let groupState = Metric(
        .gauge, "martlet_group_state", "group", "state", help: "Always 1. The state label gives the group's state.")
    static let groupMembers = Metric(.gauge, "martlet_group_members", "group", help: "Members of the group.")
    static let groupGeneration = Metric(
        .gauge, "martlet_group_generation", "group", help: "The group's generation, which increases with each rebalance.")
    static let groupRebalances = Metric(
        .counter, "martlet_group_rebalances_total", "group", "cause",
        help: "Rebalances that produced a new generation, by cause, since this node became the group's coordinator.")
    static let groupCommits = Metric(
        .counter, "martlet_group_committed_offsets_total", "group",
        help: "Offsets that the group has committed, one per partition and commit, since this node became its coordinator.")
    static let groupOffset = Metric(
        .gauge, "martlet_group_offset", "group", "topic", "partition",
        help: "The group's committed offset: the next record that it will read. Its rate is the consume rate.")
    static let groupLag = Metric(
        .gauge, "martlet_group_lag_records", "group", "topic", "partition",
        help:
            "Consumer lag: the records between the committed offset and the log end offset that still exist. Never negative: the "
            + "committed offset is read first, then the end offset from the partition's leader (or from a local replica if the leader "
            + "does not respond). An assigned partition without a committed offset counts from its log start offset.")
    static let groupLagEstimated = Metric(
        .gauge, "martlet_group_lag_estimated", "group", "topic", "partition",
        help:
            "Always 1. The partition is assigned to a member and has records, but the group has committed no offset for it. Its lag "
            + "counts all of these records, although the member may have read or skipped some.")
    static let groupLagTime = Metric(
        .gauge, "martlet_group_lag_seconds", "group", "topic", "partition",
        help:
            "Age of the first record that the group has not read yet, by the record's timestamp; 0 if the group has read everything. "
            + "Within a batch, the newest record's timestamp is used. For records that are no longer in memory, the segment index may "
            + "give a slightly older time."
    )
    static let rebalanceJoin = Metric(
        .histogram, "martlet_rebalance_join_duration_seconds",
        help: "Time from the start of a rebalance to the new generation, spent waiting for members to join.")
    static let rebalanceSync = Metric(
        .histogram, "martlet_rebalance_sync_duration_seconds", help: "Time from a new generation to its assignment by the group leader.")

    static let groups = [
        groupCount, groupState, groupMembers, groupGeneration, groupRebalances, groupCommits, groupOffset, groupLag, groupLagTime,
        groupLagEstimated, rebalanceJoin, rebalanceSync,
    ]

    // MARK: Transactions

    static let transactionalIDs = Metric(
        .gauge, "martlet_transactional_ids", "state",
        help:
            "Transactional ids that this node coordinates, by state. Open transactions hold back consumers with isolation.level=read_committed."
    )
    static let oldestTransaction = Metric(
        .gauge, "martlet_oldest_transaction_seconds",
        help: "How long the oldest open transaction that this node coordinates has been open; 0 if there is none.")
    static let transactionsEnded = Metric(
        .counter, "martlet_transactions_ended_total", "outcome",
        help: "Transactions committed or aborted since this node became their coordinator.")

    static let transactions = [transactionalIDs, oldestTransaction, transactionsEnded]

    // MARK: Topics

    static let topicBytes = Metric(
        .gauge, "martlet_topic_bytes", "topic", help: "Bytes of the topic's records in all replicas on this node.")
    static let partitionEnd = Metric(
        .gauge, "martlet_partition_end_offset", "topic", "partition",
        help: "Log end offset (the offset of the next record) of partitions that this node leads. Its rate is the produce rate.")
    static let partitionStart = Metric(
        .gauge, "martlet_partition_start_offset", "topic", "partition",
        help: "Log start offset of partitions that this node leads. It increases as retention deletes records.")
    static let compactionDirty = Metric(
        .gauge, "martlet_compaction_dirty_bytes", "topic",
        help: "Bytes of a compacted topic that are not compacted yet, in all replicas on this node.")
    static let compactionSaved = Metric(
        .counter, "martlet_compaction_saved_bytes_total", "topic", help: "Bytes that compaction removed on this node.")
    static let compactionLast = Metric(
        .gauge, "martlet_compaction_last_timestamp_seconds", "topic",
        help: "When a replica of the topic was last compacted on this node, in seconds since the Unix epoch.")
    static let compactionFailing = Metric(
        .gauge, "martlet_compaction_failing_partitions", "topic",
        help: "Partitions of the topic whose last compaction on this node failed. The log gives the reason.")
    static let segments = Metric(.gauge, "martlet_segments", help: "Segment files of all partitions on this node.")

    static let topics = [topicBytes, partitionEnd, partitionStart, compactionDirty, compactionSaved, compactionLast, compactionFailing]

    // MARK: Replication

    static let raftGroups = Metric(
        .gauge, "martlet_raft_groups", "kind", "role",
        help:
            "Raft groups with a replica on this node: the metadata, consumer group coordinators and partitions. A leaderless group has "
            + "no known leader.")
    static let underReplicated = Metric(
        .gauge, "martlet_raft_under_replicated_groups", "kind",
        help: "Under-replicated Raft groups that this node leads: a replica is unreachable or lagging.")
    static let elections = Metric(
        .counter, "martlet_raft_elections_won_total", "kind", help: "How often this node has become the leader of a Raft group.")
    static let termMax = Metric(
        .gauge, "martlet_raft_term_max", "kind",
        help: "The highest term of the Raft groups with a replica on this node. A group's term increases with each election.")
    static let commitDuration = Metric(
        .histogram, "martlet_raft_commit_duration_seconds", "kind",
        help:
            "Time from proposing an entry until it is on the disks of a majority and applied, for Raft groups that this node leads. "
            + "Only one entry per group is timed at a time.")
    static let followerLag = Metric(
        .gauge, "martlet_raft_follower_lag_entries", "peer",
        help: "The other node's largest lag, in log entries, in any Raft group that this node leads.")
    static let snapshotsComing = Metric(.gauge, "martlet_raft_snapshots_in_transfer", help: "Snapshots that this node is receiving.")
    static let snapshotsInstalled = Metric(
        .counter, "martlet_raft_snapshots_installed_total", help: "Snapshots that have brought replicas on this node up to date.")
    static let snapshotBytesSent = Metric(
        .counter, "martlet_raft_snapshot_sent_bytes_total", help: "Bytes of snapshots that this node has sent to other nodes.")
    static let scrubbedBytes = Metric(.counter, "martlet_scrub_read_bytes_total", help: "Bytes of segments that the scrubber has verified.")
    static let scrubPasses = Metric(.counter, "martlet_scrub_passes_total", help: "Complete passes of the scrubber over this node's data.")
    static let damageFound = Metric(
        .counter, "martlet_damage_found_total",
        help: "Damaged or missing parts of segments, manifests and checkpoints found on this node. A rising value indicates a failing disk."
    )
    static let repairedSegments = Metric(
        .counter, "martlet_repaired_segments_total", help: "Damaged segments that this node has rewritten from a healthy copy.")
    static let journalSync = Metric(
        .histogram, "martlet_journal_sync_duration_seconds",
        help: "Time that the disk takes to sync the journal. Every write waits for this sync.")
    static let journalWritten = Metric(.counter, "martlet_journal_written_bytes_total", help: "Bytes written to the journal.")
    static let journalErasures = Metric(
        .counter, "martlet_journal_erasures_total", help: "Times that the journal has replaced all its files, to erase deleted records.")
    static let journalBytes = Metric(.gauge, "martlet_journal_bytes", help: "Bytes that the journal holds.")
    static let journalPending = Metric(
        .gauge, "martlet_journal_uncheckpointed_bytes", help: "Bytes of journal entries that a restart would have to replay.")
    static let slowDisk = Metric(
        .gauge, "martlet_disk_slow", help: "1 while this node's disk hangs or is much slower than those of the other nodes, else 0.")

    static let replication = [
        raftGroups, underReplicated, elections, termMax, commitDuration, followerLag, snapshotsComing, snapshotsInstalled,
        snapshotBytesSent, scrubbedBytes, scrubPasses, damageFound, repairedSegments, journalSync, journalWritten, journalErasures,
        journalBytes, journalPending, slowDisk,
    ]

    // MARK: Process, with the standard names of Prometheus client libraries

    static let processor = Metric(.counter, "process_cpu_seconds_total", help: "User and system CPU time used.")
    static let resident = Metric(.gauge, "process_resident_memory_bytes", help: "Resident memory, including mapped files.")
    static let virtual = Metric(.gauge, "process_virtual_memory_bytes", help: "Address space in use.")
    static let descriptors = Metric(.gauge, "process_open_fds", help: "Files and sockets open now.")
    static let descriptorsMax = Metric(.gauge, "process_max_fds", help: "Maximum number of open files and sockets.")
    static let startTime = Metric(.gauge, "process_start_time_seconds", help: "When the process started, in seconds since the Unix epoch.")

    static let process = [processor, resident, virtual, descriptors, descriptorsMax, startTime]
}
