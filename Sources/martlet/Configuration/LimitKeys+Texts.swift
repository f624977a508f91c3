// Made from the comments in Sources/Environment/Limits: MARTLET_RECORD=1 swift test --filter SettingsDocumentTests

extension LimitKeys {
    /// What each limit means, and what happens at it.
    static let texts: [String: String] = [
        "limits.archive.copies-bytes-max": """
        Bytes of archived records that a node keeps on its disk for those who read them. At the limit those go that were read \
        the longest ago.
        """,
        "limits.archive.delay-max-ms": """
        The longest that records wait before they are sent, however few they are: so much is lost at most if all machines are.
        """,
        "limits.archive.object-bytes-max": """
        Bytes of records in one object. A larger record batch has one of its own.
        """,
        "limits.archive.uploads-max": """
        Objects that one core sends at a time.
        """,
        "limits.connections.answer-bytes-max": """
        Bytes of answers written and not yet taken by the socket, per connection. At the limit no further request is started.
        """,
        "limits.connections.handshake-max-ms": """
        A connection whose TLS handshake takes longer than this is closed.
        """,
        "limits.connections.linger-max-ms": """
        A connection that we close waits this long for the peer to take the last answers; then they are dropped.
        """,
        "limits.connections.node-request-bytes-in-flight-max": """
        Bytes of requests read and not yet answered, all connections of a node. At the limit reading stops on every connection.
        """,
        "limits.connections.request-answer-bytes-max": """
        Bytes of the answer to one request that tells much of each name asked for: settings, groups' members, offsets' metadata, \
        producers. What does not fit is refused (`POLICY_VIOLATION`).
        """,
        "limits.connections.request-bytes-in-flight-max": """
        Bytes of requests read and not yet answered, per connection. At the limit reading stops.
        """,
        "limits.connections.request-work-max": """
        What one request may make a core do, in names looked up: topics, partitions, groups, settings. What is beyond is refused \
        (`POLICY_VIOLATION`).
        """,
        "limits.connections.requests-in-flight-max": """
        Requests read and not yet answered, per connection. At the limit reading stops.
        """,
        "limits.connections.stalled-frame-max-ms": """
        A request begun and incomplete, without another byte for this long, closes its connection: its memory is taken from \
        others.
        """,
        "limits.groups.deadlines-per-turn": """
        Deadlines looked at in one turn of a shard; the rest wait for the next.
        """,
        "limits.groups.disconnect-grace-ms": """
        What a dynamic member has at least to come back when its connection is closed without LeaveGroup. It has longer if its \
        next heartbeat is due later.
        """,
        "limits.groups.disconnect-notice-ms": """
        This long after a member's connection was closed without LeaveGroup it is looked whether its client has gone with all \
        its connections. Then a group whose members hear of a rebalance only at their next heartbeat begins one, while the grace \
        lasts.
        """,
        "limits.groups.disconnect-return-ms": """
        How long after its next heartbeat was due a member is taken for dead whose connection was closed without LeaveGroup: it \
        may have to find its coordinator and connect first.
        """,
        "limits.groups.disconnect-storm-min": """
        When more than a fifth of the connections that speak for members, and more than this many, close within a second, \
        closing says nothing about clients.
        """,
        "limits.groups.election-wait-max-ms": """
        The longest that a group request or FindCoordinator waits for a coordinator to be elected. Then it is answered with a \
        retriable error.
        """,
        "limits.groups.group-metadata-bytes-max": """
        Bytes of metadata of a group's members together, and of the assignments that its leader sends: each is one entry of the \
        log. A member that would exceed it: GROUP_MAX_SIZE_REACHED; assignments: INVALID_REQUEST.
        """,
        "limits.groups.groups-max": """
        Groups of a shard. Further ones are refused (COORDINATOR_NOT_AVAILABLE, and a log line).
        """,
        "limits.groups.heartbeat-hold-max-ms": """
        The longest that a heartbeat is held open; and never longer than three tenths of the session timeout.
        """,
        "limits.groups.heartbeat-interval-assumed-ms": """
        The interval of a member's heartbeats until two have been seen: clients' common default.
        """,
        "limits.groups.join-quiet-ms": """
        How long a rebalance of an empty group waits for further members after each one that joins.
        """,
        "limits.groups.join-wait-max-ms": """
        The longest that a rebalance of an empty group waits for further members. Kafka's `group.initial.rebalance.delay.ms` is \
        3 s, whoever comes.
        """,
        "limits.groups.member-metadata-bytes-max": """
        Bytes of a member's protocols' metadata together. Larger: INVALID_REQUEST.
        """,
        "limits.groups.members-per-connection-max": """
        Members whose connection a node remembers, per connection: news of its end goes to the last ones that spoke over it.
        """,
        "limits.groups.new-member-join-max-ms": """
        A new member's JoinGroup is parked at most this long: its client is taken for gone, and the member is removed.
        """,
        "limits.groups.offsets-removed-max": """
        Offsets removed by one decision.
        """,
        "limits.groups.parked-max": """
        Joins parked in one group, and so its members, whatever `group.max.size` says. Further ones: GROUP_MAX_SIZE_REACHED.
        """,
        "limits.groups.pending-await-max-ms": """
        A join phase waits this long for a member id given out to be used; the id itself is good for the session timeout.
        """,
        "limits.groups.pending-members-max": """
        Member ids given out and not yet used, per group (KIP-394). Further ones: COORDINATOR_NOT_AVAILABLE.
        """,
        "limits.groups.shards": """
        Coordinator shards of a new cluster; then it stands in the metadata.
        """,
        "limits.groups.unheard-min-ms": """
        Who takes over from a coordinator that fell silent waits at least this long for members that it has not heard yet, \
        unless the group rebalances meanwhile: many clients ask no other node before one or two requests to the silent one have \
        timed out, each after 30 s.
        """,
        "limits.journal.free-bytes-reserve": """
        Free bytes of the disk below which records and commits are refused. Small decisions (membership, new topics) go on down \
        to a quarter of it; votes, deletion and what was let in before down to a sixteenth, and further in what the journal's \
        file is filled ahead.
        """,
        "limits.journal.growth-bytes": """
        Bytes by which a new segment file is filled with zeros ahead of the writes, so that most syncs need not change its size. \
        A recycled one is full already.
        """,
        "limits.journal.reappend-bytes-max": """
        Bytes of live entries of one group that may be re-appended to free an old segment. A group with more waits for its \
        checkpoint.
        """,
        "limits.journal.segment-bytes": """
        Bytes of one journal segment file. A full one is closed and the next begins; a flush larger than this has a segment of \
        its own.
        """,
        "limits.journal.spare-segments-max": """
        Recycled segment files that wait for their next use. More are removed.
        """,
        "limits.journal.sync-bytes-max": """
        Bytes written under one sync. What is over waits for the next; control entries go first.
        """,
        "limits.journal.total-bytes-max": """
        Bytes of all journal segments. At the limit what still lives in the oldest is re-appended, so that it can be recycled.
        """,
        "limits.journal.uncheckpointed-bytes-max": """
        Bytes of entries not yet covered by a checkpoint. At the limit the oldest groups are checkpointed; bounds the time of a \
        restart.
        """,
        "limits.journal.uncheckpointed-entries-max": """
        Entries not yet covered by a checkpoint. At the limit the groups with most of them are checkpointed: small entries, as \
        of commits of offsets, cost a restart about 1 µs each, whatever their bytes.
        """,
        "limits.memory.bytes-max": """
        Bytes of records in memory, of all kinds together. Each kind has a share, and an answer of its own when that is used up. \
        What can be read from the disk again goes, the oldest first; what cannot waits where it comes from: with the client, or \
        with the other node.
        """,
        "limits.metadata.absence-max-ms": """
        How long a node may be away until clients are told of it no more (Kafka: `broker.session.timeout.ms`).
        """,
        "limits.metadata.auto-created-per-request-max": """
        Topics that one Metadata request may have made by asking for them. Those beyond are unknown to it.
        """,
        "limits.metadata.leader-wait-max-ms": """
        The longest that a request waits for the partitions it made to have leaders, whatever its own timeout. Then it is \
        answered without.
        """,
        "limits.metadata.partitions-max": """
        Partitions of the whole cluster, or half as many as the node may have files open, if that is less: each has one. At the \
        limit new topics and partitions are refused (`POLICY_VIOLATION`).
        """,
        "limits.metadata.partitions-per-request-max": """
        Partitions that one request may make. More are refused (`POLICY_VIOLATION`), so that a request's entries and the log \
        stay small.
        """,
        "limits.metadata.silence-max-ms": """
        How long a node may be away that fell silent while its connections stood until clients are told of it no more: they wait \
        for answers that do not come, until they hear that.
        """,
        "limits.raft.append-bytes-max": """
        Bytes of entries in one append message. A larger entry travels alone.
        """,
        "limits.raft.in-flight-appends-max": """
        Append messages sent to one follower and not yet answered. At the limit the leader waits.
        """,
        "limits.raft.uncommitted-bytes-max": """
        Bytes of entries proposed and not yet committed, per group. At the limit proposals are refused with a retriable error.
        """,
        "limits.record-log.node-tail-bytes-max": """
        Bytes of newest batches of all partitions of a node kept in memory. With many partitions each gets its share of this \
        instead.
        """,
        "limits.record-log.producers-max": """
        Idempotent producers whose last batches a partition remembers, to know them when they are sent again. At the limit an \
        eighth of them is forgotten, those with the oldest records.
        """,
        "limits.record-log.search-bytes-max": """
        Bytes a compressed batch may become when a record is sought by its timestamp. At the limit the batch's first offset is \
        the answer.
        """,
        "limits.record-log.tail-bytes-max": """
        Bytes of the newest batches of a partition kept in memory for consumers at the tail. Older ones are read from the \
        segment files.
        """,
        "limits.snapshots.bytes-per-second": """
        Bytes a second that a node takes of others' records, all its cores together: who gives them serves clients beside it.
        """,
    ]
}
