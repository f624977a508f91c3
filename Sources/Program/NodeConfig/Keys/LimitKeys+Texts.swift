// Made from the comments in Sources/Base/Environment/Limits: MARTLET_RECORD=1 swift test --filter SettingsDocumentTests

extension LimitKeys {
    /// What each limit means, and what happens at it.
    static let texts: [String: String] = [
        "limits.archive.audit-interval-ms": """
        How often a partition's leader checks that all its objects are still in the store. Each check lists the partition's \
        objects.
        """,
        "limits.archive.copies-bytes-max": """
        Bytes of archived records that a node caches on its disk for consumers. At the limit the least recently read are \
        evicted.
        """,
        "limits.archive.delay-max-ms": """
        The longest that records wait before they are uploaded, however few they are. This bounds what is lost if all machines \
        are lost.
        """,
        "limits.archive.heartbeat-interval-ms": """
        How often the controller writes a heartbeat to the archive. A restore waits for two missed ones before it takes the \
        archive over.
        """,
        "limits.archive.keep-inherited-ms": """
        How long after a restore or a takeover the previous owner's objects and manifests are kept, so that a restore can be \
        repeated.
        """,
        "limits.archive.keep-replaced-ms": """
        How long objects are kept after merging or compaction has replaced them, so that a rehearsal or a verification can \
        finish.
        """,
        "limits.archive.merge-objects-min": """
        Consecutive small objects of a partition that are merged into one. Fewer are left as they are.
        """,
        "limits.archive.object-bytes-max": """
        Maximum bytes of records in one object. A larger record batch gets its own object.
        """,
        "limits.archive.stop-flush-max-ms": """
        How long a stopping node waits for the upload of records that are not archived yet. It then stops anyway.
        """,
        "limits.archive.uploads-max": """
        Concurrent uploads per core.
        """,
        "limits.connections.answer-bytes-max": """
        Bytes of responses waiting to be written to the socket, per connection. At the limit no further request is started.
        """,
        "limits.connections.handshake-max-ms": """
        A connection whose TLS handshake takes longer than this is closed.
        """,
        "limits.connections.linger-max-ms": """
        How long a connection that the node closes waits for the client to read the last responses. Then they are dropped.
        """,
        "limits.connections.node-request-bytes-in-flight-max": """
        Bytes of in-flight requests on all connections of a node. At the limit the node reads only from clients that hold little \
        of it.
        """,
        "limits.connections.proxy-header-bytes-max": """
        Bytes of one PROXY protocol header, with its extensions. A longer one closes the connection.
        """,
        "limits.connections.proxy-header-max-ms": """
        A connection whose PROXY protocol header takes longer than this to arrive is closed.
        """,
        "limits.connections.request-answer-bytes-max": """
        Bytes of one response that returns much data for each requested name: settings, group members, offset metadata or \
        producers. Entries that do not fit are rejected (`POLICY_VIOLATION`).
        """,
        "limits.connections.request-bytes-in-flight-max": """
        Bytes of in-flight requests per connection. At the limit the node stops reading from the connection.
        """,
        "limits.connections.request-decompressed-bytes-max": """
        Bytes that the batches of one Produce request may decompress to. Further batches are rejected (`MESSAGE_TOO_LARGE`).
        """,
        "limits.connections.request-work-max": """
        Names that one request may look up: topics, partitions, groups and settings. Further names are rejected \
        (`POLICY_VIOLATION`). A list of more than twice as many closes the connection.
        """,
        "limits.connections.requests-in-flight-max": """
        In-flight requests per connection. At the limit the node stops reading from the connection.
        """,
        "limits.connections.stalled-frame-max-ms": """
        A connection is closed if an incomplete request receives no further byte for this long, because it holds memory that \
        others need.
        """,
        "limits.disk.checkpoint-threads": """
        Threads that share the syncs when many partitions are checkpointed at once. A file system commits concurrent syncs \
        together.
        """,
        "limits.disk.checkpoints-max": """
        Checkpoints of partitions that one core has in progress. Each holds files open. Further partitions wait for their turn.
        """,
        "limits.disk.erasure-max-ms": """
        The longest that any file of a running node holds a deleted record. Past the limit the node reports a problem.
        """,
        "limits.disk.recovery-ms": """
        How long a disk that was slow must be healthy before its node leads again. Each relapse doubles the time, up to 16 \
        times.
        """,
        "limits.disk.slow-sync-ms": """
        A journal sync that takes less is never slow, however fast the other nodes are. A node whose syncs stay above the limit, \
        and ten times above those of most other nodes, transfers its leaderships.
        """,
        "limits.groups.deadlines-per-turn": """
        Deadlines that a shard processes in one turn. The rest wait for the next turn.
        """,
        "limits.groups.disconnect-grace-ms": """
        The minimum time that a dynamic member has to reconnect after its connection closes without LeaveGroup. It has longer if \
        its next heartbeat is due later.
        """,
        "limits.groups.disconnect-notice-ms": """
        How long after a member's connection closes without LeaveGroup the coordinator checks whether all connections of that \
        client are gone. If so, a group whose members learn of a rebalance only at their next heartbeat starts one during the \
        grace period.
        """,
        "limits.groups.disconnect-return-ms": """
        How long after its next heartbeat was due a member is considered dead, if its connection closed without LeaveGroup. The \
        member may first have to find its coordinator and reconnect.
        """,
        "limits.groups.disconnect-storm-min": """
        If more than a fifth of the members' connections, and more than this many, close within a second, the disconnects are \
        not treated as client failures.
        """,
        "limits.groups.election-wait-max-ms": """
        The longest that a group request or FindCoordinator waits for a coordinator to be elected. Then it gets a retriable \
        error.
        """,
        "limits.groups.expressions-max": """
        Different regular expressions per consumer group. A member with a further one gets GROUP_MAX_SIZE_REACHED.
        """,
        "limits.groups.group-metadata-bytes-max": """
        Total bytes of the metadata of a group's members, and of the assignments that its leader sends. Each is one log entry. A \
        member that would exceed the limit gets GROUP_MAX_SIZE_REACHED; assignments get INVALID_REQUEST.
        """,
        "limits.groups.groups-max": """
        Groups per shard. Further groups are rejected with COORDINATOR_NOT_AVAILABLE and a log line.
        """,
        "limits.groups.heartbeat-hold-max-ms": """
        The longest that a heartbeat response is delayed. The delay never exceeds three tenths of the session timeout.
        """,
        "limits.groups.heartbeat-interval-assumed-ms": """
        The heartbeat interval assumed for a member until it has sent two heartbeats. This is the usual client default.
        """,
        "limits.groups.heartbeat-pause-ms": """
        The pause between the held heartbeats of a member of the consumer protocol (KIP-848), during which it cannot learn of a \
        change. librdkafka needs it as a margin before its request times out, so raise it if the round trip to such clients \
        takes longer.
        """,
        "limits.groups.heartbeat-rate-max": """
        Heartbeats per second that a core invites from members of the consumer protocol, half of them from small groups. Above \
        this rate their interval grows, up to `group.consumer.heartbeat.interval.ms`.
        """,
        "limits.groups.history-bytes-max": """
        Bytes of the samples in a group's offset history, and again of its resets and deletions. At the limit fewer are kept. A \
        reset or deletion that is larger by itself is recorded without its offsets.
        """,
        "limits.groups.history-events-max": """
        Resets and deletions in a group's offset history. At the limit the oldest is dropped.
        """,
        "limits.groups.history-interval-ms": """
        How often the offsets of a group that commits are sampled for its offset history.
        """,
        "limits.groups.history-reserve-bytes": """
        Bytes per shard that keep the offsets of deleted groups while the coordinator has no spare memory. At the limit the \
        oldest deletions are dropped. A group that needs more than half of it leaves no offset history.
        """,
        "limits.groups.history-samples-max": """
        Samples in a group's offset history. At the limit they are thinned out, the older ones more than the newer ones.
        """,
        "limits.groups.inline-assignment-max": """
        The largest assignment that a core computes itself, counted in members, partitions and subscribed topics. A larger one \
        is computed on a worker thread.
        """,
        "limits.groups.join-quiet-ms": """
        How long a rebalance of an empty group waits for further members after each one that joins.
        """,
        "limits.groups.join-wait-max-ms": """
        The longest that a rebalance of an empty group waits for further members. `group.initial.rebalance.delay.ms` overrides \
        it.
        """,
        "limits.groups.member-metadata-bytes-max": """
        Total bytes of one member's protocol metadata. A larger request gets INVALID_REQUEST.
        """,
        "limits.groups.members-per-connection-max": """
        Members that a node tracks per connection. When the connection closes, only the members that used it last count as \
        disconnected.
        """,
        "limits.groups.new-member-join-max-ms": """
        The longest that a new member's JoinGroup waits. Then its client is considered gone and the member is removed.
        """,
        "limits.groups.offsets-removed-max": """
        Offsets removed in one operation.
        """,
        "limits.groups.parked-max": """
        Waiting JoinGroup requests per group, which also limits its members regardless of `group.max.size`. Further requests get \
        GROUP_MAX_SIZE_REACHED.
        """,
        "limits.groups.pending-await-max-ms": """
        How long the join phase waits for an issued member id to be used. The id itself stays valid for the session timeout.
        """,
        "limits.groups.pending-members-max": """
        Member ids issued and not yet used, per group (KIP-394). Further requests get COORDINATOR_NOT_AVAILABLE.
        """,
        "limits.groups.rebalance-stall-max-ms": """
        How long a rebalance of the consumer protocol may stall before the cluster's health reports it.
        """,
        "limits.groups.reconnect-wait-ms": """
        How long a member has to reconnect if its connection closes and its client is not known to be gone. librdkafka waits up \
        to 10 s between attempts.
        """,
        "limits.groups.shards": """
        Coordinator shards of a new cluster. After bootstrap the number is stored in the metadata.
        """,
        "limits.groups.unheard-min-ms": """
        After a coordinator becomes unresponsive, its successor waits at least this long for members that have not contacted it \
        yet, unless the group rebalances first. Many clients try no other node until one or two requests have timed out, each \
        after 30 s. After any other coordinator change, classic members get a third of this time.
        """,
        "limits.journal.free-bytes-reserve": """
        Free disk space below which records and commits are rejected. Small changes (membership, new topics) continue down to a \
        quarter of it. Votes, deletions and writes that were already accepted continue down to a sixteenth, and then use the \
        journal's preallocated space.
        """,
        "limits.journal.growth-bytes": """
        Bytes that a new segment file preallocates with zeros ahead of the writes, so that most syncs do not change its size. A \
        recycled file already has its full size.
        """,
        "limits.journal.reappend-bytes-max": """
        Bytes of one Raft group's live entries that may be re-appended to free an old segment. A group with more waits for its \
        checkpoint.
        """,
        "limits.journal.segment-bytes": """
        Bytes of one journal segment file. A full segment is closed and the next one starts. A larger flush gets its own \
        segment.
        """,
        "limits.journal.spare-segments-max": """
        Recycled segment files kept for reuse. Further ones are deleted.
        """,
        "limits.journal.sync-bytes-max": """
        Bytes written per sync. The rest waits for the next sync; control entries go first.
        """,
        "limits.journal.total-bytes-max": """
        Total bytes of all journal segments. At the limit the live entries of the oldest segment are re-appended, so that it can \
        be recycled.
        """,
        "limits.journal.uncheckpointed-bytes-max": """
        Bytes of entries not yet covered by a checkpoint, which bounds the restart time. At the limit the oldest Raft groups are \
        checkpointed.
        """,
        "limits.journal.uncheckpointed-entries-max": """
        Entries not yet covered by a checkpoint. At the limit the Raft groups with the most are checkpointed. Small entries, \
        such as offset commits, each add about 1 µs to a restart regardless of their size. Each Raft group after the first \
        10,000 raises the limit by 10.
        """,
        "limits.links.drain-max-ms": """
        How long a promotion may pause the writes to a topic. After that, writes are forwarded again.
        """,
        "limits.links.group-quiet-ms": """
        How long a group that commits without members must have committed nothing before it counts as stopped.
        """,
        "limits.links.offset-interval-ms": """
        How often a link copies the offsets of groups.
        """,
        "limits.links.stall-max-ms": """
        How long a mirror may make no progress before that is a health problem.
        """,
        "limits.links.topic-interval-ms": """
        How often a link looks for new topics, partitions and settings on its source.
        """,
        "limits.memory.bytes-max": """
        Total bytes of records in memory. Each kind of use has its own share. When a share is full, data that can be read from \
        disk again is evicted, oldest first. Other data waits at its source: the client or the other node.
        """,
        "limits.memory.shard-bytes-max": """
        Bytes that one coordinator shard keeps for its consumer groups and their offsets, or for its transactional ids. One user \
        may have half. Requests that need more are rejected. All shards that a node leads may together keep as much as \
        `limits.memory.bytes-max`, but at least 128 MiB.
        """,
        "limits.metadata.absence-max-ms": """
        How long a node may be down before it is no longer advertised to clients (Kafka: `broker.session.timeout.ms`).
        """,
        "limits.metadata.auto-created-per-request-max": """
        Topics that one Metadata request may create automatically. Further topics are reported as unknown.
        """,
        "limits.metadata.large-topic-config-bytes-max": """
        Bytes of the setting values of all topics, not counting the first KiB of each topic. More are rejected \
        (`POLICY_VIOLATION`).
        """,
        "limits.metadata.leader-wait-max-ms": """
        The longest that a request waits for the partitions that it created to have leaders, regardless of its own timeout. Then \
        it returns without them.
        """,
        "limits.metadata.partitions-max": """
        Partitions in the cluster. At the limit new topics and partitions are rejected (`POLICY_VIOLATION`).
        """,
        "limits.metadata.partitions-per-request-max": """
        Partitions that one request may create. More are rejected (`POLICY_VIOLATION`), so that a request's entries and the log \
        stay small.
        """,
        "limits.metadata.silence-max-ms": """
        How long a node may be unresponsive, with its connections still open, before it is no longer advertised to clients. \
        Until then, clients wait for responses that never arrive.
        """,
        "limits.raft.append-bytes-max": """
        Bytes of entries in one append message. A larger entry is sent alone.
        """,
        "limits.raft.commit-notice-interval-ms": """
        The least time between two messages that only tell followers what is committed. A consumer that reads from a follower of \
        a busy node gets records up to this much later. Producers never wait for it.
        """,
        "limits.raft.groups-per-turn": """
        Partitions that a core works on in one turn, so that a burst does not delay its clients. The others wait for the next \
        turn.
        """,
        "limits.raft.in-flight-appends-max": """
        Unacknowledged append messages per follower. At the limit the leader waits.
        """,
        "limits.raft.ticks-max": """
        Partitions that a core ticks every 50 ms. If more are active, each gets its heartbeats and timeouts that much less \
        often.
        """,
        "limits.raft.uncommitted-bytes-max": """
        Bytes of entries proposed and not yet committed, per Raft group. At the limit batches wait, and other proposals are \
        rejected.
        """,
        "limits.record-log.aborted-per-segment": """
        Aborted transactions after which a partition starts a new segment. It keeps up to twice as many in memory, and the older \
        ones in an index next to each segment.
        """,
        "limits.record-log.node-tail-bytes-max": """
        Bytes of the newest batches that a node keeps in memory for all its partitions. With many partitions, each is limited to \
        its share of this.
        """,
        "limits.record-log.open-files-max": """
        Segment files that a node keeps open, but always under half of its open file limit. At the limit it closes a file that \
        has not been written recently, and opens it again on demand.
        """,
        "limits.record-log.producers-max": """
        Idempotent producers whose last batches a partition remembers in order to detect duplicates. At the limit it forgets the \
        eighth of them that wrote least recently.
        """,
        "limits.record-log.search-bytes-max": """
        Maximum decompressed size of a batch during a search by timestamp. At the limit the search returns the batch's first \
        offset.
        """,
        "limits.record-log.tail-bytes-max": """
        Bytes of the newest batches of a partition kept in memory for consumers at the tail. Older ones are read from the \
        segment files.
        """,
        "limits.schema-registry.bytes-max": """
        Memory for all schemas, on each node. A version counts with its text and 640 bytes. At the limit new schemas are \
        rejected.
        """,
        "limits.schema-registry.check-max-ms": """
        Work for comparing one schema with the versions of its subject, at 2,000 steps a millisecond. More is rejected.
        """,
        "limits.schema-registry.schema-bytes-max": """
        Bytes of one schema's text. A larger schema is rejected. With all that it references, a schema may have at most 4 MiB.
        """,
        "limits.schema-registry.versions-max": """
        Versions of one subject, including soft-deleted ones. Further versions are rejected.
        """,
        "limits.schema-registry.wait-max-ms": """
        How long a request waits for the registry's leader before it fails with a retriable error.
        """,
        "limits.scrub.bytes-per-second": """
        Bytes per second that the scrubber reads to verify the checksums of stored data, on all cores together.
        """,
        "limits.scrub.interval-ms": """
        Time between the starts of two passes of the scrubber over all stored data. The first pass starts a minute after the \
        node, or after this time if that is shorter.
        """,
        "limits.seaweedmq.stall-max-ms": """
        The longest that a partition's records wait for SeaweedMQ without any progress before the node reports \
        `publishing_stalled`.
        """,
        "limits.shares.dead-letter-stall-max-ms": """
        The longest that writing a dead letter may fail before the node reports `dead_letters_stalled`.
        """,
        "limits.shares.group-sessions-max": """
        Share sessions of one group on one node. A further one is rejected with `SHARE_SESSION_LIMIT_REACHED`.
        """,
        "limits.shares.ordered-records-max": """
        Records that a partition queues by key for one group with `share.ordering=key`, a few for each key. Later records wait.
        """,
        "limits.shares.partition-groups-max": """
        Share groups that have state in one partition. A further group is not assigned the partition.
        """,
        "limits.shares.unfinished-ranges-max": """
        Ranges of unfinished records of one share group in one partition. At the limit the group gets retries, but no new \
        records.
        """,
        "limits.snapshots.bytes-per-second": """
        Bytes per second of snapshot data that a node fetches from other nodes, on all cores together. The limit protects the \
        sending node, which also serves clients.
        """,
    ]
}
