// The health problems that several modules name. A new problem is one declaration, here or in a feature's own ProblemTable.swift.
// `scripts/generate/problem-codes` then updates `all`, the alert rules and the manual. It reads the meaning, the remedy and the alert
// from the comment.
//
// A problem that an application causes is a warning, because it must never block maintenance.

extension NodeProblem.Kind {
    /// The metadata group has no leader. Topics cannot be created or changed. Remedy: Start the nodes that are down. If their disks are
    /// lost, see docs/operate/recovery.md. Alert: MartletUnavailable.
    package static let noController = Self("no_controller", .unavailable, mayStop: .noNode)
    /// Coordinator shards have no leader. Their consumer groups and transactions wait. Remedy: Start the nodes that are down. If their
    /// disks are lost, see docs/operate/recovery.md. Alert: MartletUnavailable.
    package static let noCoordinator = Self("no_coordinator", .unavailable, mayStop: .noNode)
    /// Partitions can be neither read nor written. Remedy: Start the nodes that are down. If their disks are lost, see
    /// docs/operate/recovery.md. Alert: MartletUnavailable.
    package static let noLeader = Self("no_leader", .unavailable, mayStop: .noNode)
    /// Partitions can be read, but not written. Remedy: Start the nodes that are down. If their disks are lost, see
    /// docs/operate/recovery.md. Alert: MartletUnavailable.
    package static let noMajority = Self("no_majority", .unavailable, mayStop: .noNode)
    /// Partitions have a majority, but fewer in-sync replicas than `min.insync.replicas`, so writes with `acks=all` fail. Remedy: Start the
    /// nodes that are down, or lower the setting. Alert: MartletUnavailable.
    package static let underMinISR = Self("under_min_isr", .unavailable, mayStop: .affectedNode)
    /// Replicas of partitions, coordinator shards or the metadata are offline, lagging or not voters yet. Remedy: Wait until they catch up.
    /// Do not stop another node. Alert: MartletUnderReplicated.
    package static let underReplicated = Self("under_replicated", .degraded, mayStop: .noNode)
    /// The metadata and the coordinators have fewer than three voters. It is a warning if the cluster has two nodes, if a topic's
    /// `min.insync.replicas` demands all its replicas, or if a topic has one replica on three or more nodes. Remedy: Keep three nodes
    /// running that are not leaving, and use replication factor 3 with a minimum of at most 2. Alert: MartletTooFewVoters.
    package static let tooFewVoters = Self("too_few_voters", .degraded, mayStop: .noNode)
    /// A node is stopped, is cut off, or waits for a controller before it accepts clients. Remedy: Start it, or replace it. Alert:
    /// MartletNodeDown.
    package static let nodeDown = Self("node_down", .degraded, mayStop: .affectedNode)
    /// Replicas are assigned to a node that the cluster does not list. Remedy: Start the node, or decommission it. Alert: MartletNodeDown.
    package static let nodeUnknown = Self("node_unknown", .degraded, mayStop: .noNode)
    /// Two running nodes have no contact with each other, or one cannot forward requests to the other. Remedy: Check the network and its
    /// MTU, the peer addresses and the certificates. Alert: MartletNodesApart.
    package static let nodesApart = Self("nodes_apart", .degraded, mayStop: .noNode)
    /// A node has had no contact with the controller for 2 s, so its ACLs and settings may be old. Remedy: Start the nodes that are down,
    /// and check the network. Alert: MartletNodeDown.
    package static let staleMetadata = Self("stale_metadata", .degraded, mayStop: .affectedNode)
    /// A node is running, but connecting to its advertised address fails or leads to another node. Remedy: Correct `advertised`. After a
    /// reset, TLS or SASL error, check `max.connections`, the node's certificate and the login first.
    package static let advertisedWrongly = Self("advertised_wrongly", .unavailable, mayStop: .affectedNode)
    /// A node hands over its leaderships. It still votes. Remedy: Run `cluster activate` after the maintenance. Alert: MartletNodeDrained.
    package static let nodeDrained = Self("node_drained", .warning, mayStop: .anyNode)
    /// A node is being decommissioned. Remedy: Finish with `cluster remove-node`, or cancel with `cluster activate`. Alert:
    /// MartletNodeLeaving.
    package static let nodeLeaving = Self("node_leaving", .degraded, mayStop: .noNode)
    /// A reassignment waits for a node that is down, or has made no progress for 120 s. Or no node can take a leaving node's replicas.
    /// Remedy: Start or add a node, or reassign the partitions. Alert: MartletMoveStuck.
    package static let moveStuck = Self("move_stuck", .degraded, mayStop: .noNode)
    /// The loss of one rack would stop partitions or the metadata, although the cluster has three racks or more. Remedy: Run `martlet
    /// cluster balance`. Alert: MartletRackRisk.
    package static let rackMajority = Self("rack_majority", .warning, mayStop: .anyNode)
    /// A node has no rack, although other nodes have one. Remedy: Set its `broker.rack`, and restart it. Alert: MartletRackRisk.
    package static let rackMissing = Self("rack_missing", .warning, mayStop: .anyNode)
    /// Healing, balancing or a decommission cannot proceed. Remedy: Remove the cause that the problem names. Alert:
    /// MartletPlacementBlocked.
    package static let placementBlocked = Self("placement_blocked", .warning, mayStop: .anyNode)
    /// The loss of a node could not be healed, because its replicas would fill the other disks beyond 70%. Remedy: Add a node, enlarge the
    /// disks or shorten the retention. Alert: MartletPlacementBlocked.
    package static let noRoomToHeal = Self("no_room_to_heal", .warning, mayStop: .anyNode)
    /// A node's replicas take 80% of the space that it can use, or less than 2% of its volume is free. Remedy: Run `martlet cluster
    /// balance`, add a node, enlarge the disk or shorten the retention. Alert: MartletDiskFilling.
    package static let diskFilling = Self("disk_filling", .warning, mayStop: .anyNode)
    /// Less than 2 MiB is free above the reserve. Writes and offset commits fail unless a majority of their replicas has space. Remedy:
    /// Enlarge the disk, delete topics or shorten their retention. Alert: MartletDiskFull.
    package static let diskFull = Self("disk_full", .unavailable, mayStop: .affectedNode)
    /// Stored state takes 80% of a limit. Remedy: Delete what is unused, or raise the limit that the problem names. Alert:
    /// MartletLimitNear.
    package static let limitNear = Self("limit_near", .warning, mayStop: .anyNode)
    /// A limit on stored state is reached, so new state is rejected, or a partition forgets producers. Or a node has rejected a
    /// connection in the last minute because of `max.connections` or the open file limit, or a request because of a shared limit. Or a
    /// group's regular expression is too costly to match, or a share group has too many unfinished records to get new ones. Remedy: Delete
    /// what is unused, finish the records, or raise the limit that the problem names. Alert: MartletLimitReached.
    package static let limitReached = Self("limit_reached", .warning, mayStop: .anyNode)
    /// The audit log of a node has lost or omitted events in the last 10 minutes, or has been unable to write for 10 s. Remedy: Make
    /// `audit.file` writable. After a flood, stop the client that the log names, or raise `limits.audit.bytes-per-second`. Alert:
    /// MartletAuditIncomplete.
    package static let auditIncomplete = Self("audit_incomplete", .warning, mayStop: .anyNode)
    /// A node's certificate, or a CA on its path, has expired, so new connections fail. It is a warning for the 30 days before that.
    /// Remedy: Replace it. A PEM text needs a restart, which this problem then does not forbid. Alert: MartletCertificateExpiring.
    package static let certificateEnds = Self("certificate_ends", .degraded, mayStop: .noNode)
    /// A node cannot read its OAuth provider's keys, and has saved none in the last day, so it accepts no token, and is not ready.
    /// Remedy: Make the key URL work from that node, which retries by itself, or restart it with the right URL. Alert:
    /// MartletCredentialsUnusable.
    package static let tokenKeysMissing = Self("token_keys_missing", .unavailable, mayStop: .affectedNode)
    /// A node cannot refresh its OAuth provider's keys. It keeps the previous ones, over a restart for a day. Remedy: Make the key URL work
    /// from that node, which retries by itself, or restart it with the right URL. Alert: MartletCredentialsUnusable.
    package static let tokenKeysStale = Self("token_keys_stale", .degraded, mayStop: .anyNode)
    /// A recurring job of a node, such as checkpoints, retention or scrubbing, has work, and has not succeeded for several of its periods.
    /// Remedy: Remove the cause that the problem names. The job retries by itself. Alert: MartletBackgroundWorkFailing.
    package static let jobFailing = Self("job_failing", .degraded, mayStop: .anyNode)
    /// A node cannot compact a partition. Remedy: Free disk space, or fix the reported cause. Alert: MartletBackgroundWorkFailing.
    package static let notCompacted = Self("not_compacted", .warning, mayStop: .anyNode)
    /// Uploads to tiered storage or deletions from it fail, or more data waits than still fits on the disk. Remedy: Check the object store.
    /// Alert: MartletBackgroundWorkFailing.
    package static let notArchived = Self("not_archived", .warning, mayStop: .anyNode)
    /// A node would not enforce the cluster's ACLs, or has a listener with a weaker protocol or without the cluster's authentication. It
    /// rejects all clients. Remedy: Restart it with the cluster's security settings. Alert: MartletWeakerNode.
    package static let servesNoClient = Self("serves_no_client", .degraded, mayStop: .affectedNode)
    /// A node serves clients without enforcing ACLs, while other nodes enforce them. Remedy: Finish enabling ACLs. Alert:
    /// MartletWeakerNode.
    package static let aclsNotEnforced = Self("acls_not_enforced", .degraded, mayStop: .anyNode)
    /// A node lacks one of the cluster's listeners, or is unreachable on it, so it gets no leaderships. Clients of a missing listener see
    /// its replicas as offline, so commands that use it also report `under_replicated`. Remedy: Add the listener, correct `advertised`, or
    /// finish removing it from all nodes. Alert: MartletSecuritySettings.
    package static let listenerMissing = Self("listener_missing", .warning, mayStop: .anyNode)
    /// The nodes differ in their super users, listeners or authentication settings. Or `security.downgrade.enable` is set, or a SASL
    /// listener inherits `ssl.client.auth=required`. Remedy: Correct the settings, or finish the rolling restart.
    /// Alert: MartletSecuritySettings.
    package static let securityDiffers = Self("security_differs", .warning, mayStop: .anyNode)
    /// `User:ANONYMOUS` is a super user, and a listener other than a local `PLAINTEXT` one admits clients without authentication. Remedy:
    /// Use a named super user. Alert: MartletSecuritySettings.
    package static let anonymousSuperUser = Self("anonymous_super_user", .warning, mayStop: .anyNode)
    /// A group of the consumer or streams protocol has been `Assigning`, `Reconciling` or `NotReady` without a new target for 120 s
    /// (`limits.groups.rebalance-stall-max-ms`), or one of its members has not revoked for that long. Remedy: Restart the consumer that the
    /// problem names. For a group in `Assigning`, read the coordinator's log. For one in `NotReady`, correct the topics or ACLs that the
    /// problem names. Alert: MartletRebalanceStuck.
    package static let rebalanceStuck = Self("rebalance_stuck", .warning, mayStop: .anyNode)
    /// A node's disk is slow or stalled. Remedy: Check the disk and other programs that use it, or replace it. A graceful stop waits for
    /// the disk; SIGKILL is safe. Alert: MartletSlowDisk.
    package static let slowDisk = Self("slow_disk", .degraded, mayStop: .affectedNode)
    /// A node's clock is more than 30 s from those of the others. The node uses the majority's time and gives up leading. Without a
    /// majority, it expires nothing. Remedy: Synchronise the clocks of all nodes, for example with NTP. Alert: MartletClockSkew.
    package static let clockSkew = Self("clock_skew", .degraded, mayStop: .affectedNode)
    /// A node has run out of file descriptors or inodes. Reads and writes that need another file wait, and other nodes lead. Remedy: Raise
    /// the open file limit, or free inodes. Alert: MartletStalled.
    package static let outOfFiles = Self("out_of_files", .degraded, mayStop: .affectedNode)
    /// Writes have waited or been rejected for 10 s, or a core has been blocked for 30 s. Remedy: Check the disks and the network that the
    /// problem names. Alert: MartletStalled.
    package static let writesStalled = Self("writes_stalled", .unavailable, mayStop: .affectedNode)
    /// A follower has been unable to apply committed records for 10 s. Remedy: Check the node's log and its disk. Alert: MartletStalled.
    package static let replicaStalled = Self("replica_stalled", .degraded, mayStop: .affectedNode)
    /// A replica that is catching up has fallen further behind for 30 s. Remedy: Raise or delete the replication throttles. Otherwise check
    /// the node's disk and network, or slow down the producers. Alert: MartletReplicaFallingBehind.
    package static let replicaFallingBehind = Self("replica_falling_behind", .degraded, mayStop: .affectedNode)
    /// A transaction is still open 30 s after it should have ended, so `read_committed` consumers wait. Remedy: Fix unavailable partitions
    /// and coordinators, or run `martlet transactions abort`. Alert: MartletStalled.
    package static let transactionStalled = Self("transaction_stalled", .degraded, mayStop: .anyNode)
    /// A node has found damaged data on its disk. Remedy: Wait for the repair, and replace the disk if this recurs. If no copy is intact,
    /// follow the advice in the message. Alert: MartletDamagedData.
    package static let damagedData = Self("damaged_data", .degraded, mayStop: .affectedNode)
    /// A node keeps a replica offline, because it cannot open its files or apply one of its entries. It has discarded nothing. Remedy:
    /// Follow the advice in the message, or delete the topic. Alert: MartletDamagedData.
    package static let replicaOffline = Self("replica_offline", .degraded, mayStop: .affectedNode)
    /// A node has a damaged journal or checkpoint, or its disk was rolled back. Its replicas do not vote until they have caught up. Remedy:
    /// Start all other nodes, and wait. Do not empty the node. The message says if a recovery is needed. Alert: MartletLostHistory.
    package static let lostHistory = Self("lost_history", .degraded, mayStop: .affectedNode)
    /// A node of another cluster takes this cluster's nodes for its peers. One of the two was probably bootstrapped by mistake. Remedy:
    /// Decide which has your data, and restart the other's nodes with empty data directories and `--join-only`. Alert: MartletLostHistory.
    package static let secondCluster = Self("second_cluster", .degraded, mayStop: .anyNode)
    /// Objects of a partition that the node leads, the recovery point or offset files are missing from tiered storage. Remedy: Put back
    /// what `martlet archive verify` lists, or see docs/operate/recovery.md. Alert: MartletArchiveIncomplete.
    package static let archiveIncomplete = Self("archive_incomplete", .degraded, mayStop: .anyNode)
    /// The controller cannot list or read the archive as a restore does, or the cluster manifest is lost. Remedy: Fix the reported cause,
    /// and check with `martlet archive verify`. A new controller replaces a lost manifest. Alert: MartletArchiveIncomplete.
    package static let archiveNotRestorable = Self("archive_not_restorable", .degraded, mayStop: .anyNode)
    /// The controller cannot renew the recovery point, so a restore would go back further than it should. Remedy: Fix the reported cause,
    /// and run `martlet archive flush`. Every archived partition needs a leader. Alert: MartletBackgroundWorkFailing.
    package static let recoveryPointStalled = Self("recovery_point_stalled", .degraded, mayStop: .anyNode)
    /// A node still holds deleted records past their deadline. Remedy: Look for a full, slow or failing disk. With many active partitions,
    /// raise `limits.disk.erasure-max-ms`. Alert: MartletErasureOverdue.
    package static let erasureOverdue = Self("erasure_overdue", .degraded, mayStop: .anyNode)
    /// Another cluster owns the archive, so this one writes and deletes nothing there. Remedy: After a restore, move the clients and stop
    /// this cluster, or undo it with `martlet archive reclaim`. Otherwise give it a prefix of its own. Alert: MartletArchiveNotOwned.
    package static let archiveNotOwned = Self("archive_not_owned", .degraded, mayStop: .anyNode)
    /// A node's bucket and prefix do not hold the cluster's archive, so it writes and deletes nothing there. Remedy: Correct the node's
    /// `archive` setting, and restart it. Alert: MartletArchiveNotOwned.
    package static let archiveMisplaced = Self("archive_misplaced", .degraded, mayStop: .anyNode)
    /// The archive has changes that the cluster does not know, usually because it was started from a backup or is a copy of a running
    /// cluster. It only reads there. Remedy: A copy for a drill needs none. Otherwise keep the cluster's history with
    /// `martlet archive reclaim`, or restore into a new cluster. Alert: MartletArchiveNotOwned.
    package static let archiveAhead = Self("archive_ahead", .degraded, mayStop: .anyNode)
    /// A restore from tiered storage is running or was interrupted, so consumers of its topics wait. Remedy: If it was interrupted, run the
    /// same `martlet archive restore` again. Alert: MartletBackgroundWorkFailing.
    package static let restoreIncomplete = Self("restore_incomplete", .degraded, mayStop: .anyNode)
    /// SeaweedMQ has stored nothing that waits for it for 120 s, or the user who set up publishing has lost a permission. Remedy: Check
    /// SeaweedMQ's broker and filer, or the ACLs. The problem names the cause. Restart a broker that runs but accepts nothing. Alert:
    /// MartletBackgroundWorkFailing.
    package static let publishingStalled = Self("publishing_stalled", .degraded, mayStop: .anyNode)
    /// Records were deleted before SeaweedMQ had stored them, so its topic may lack them. Remedy: Raise the topic's retention. Then clear
    /// the problem with `martlet topics publishing TOPIC --accept-loss --execute`. Alert: MartletBackgroundWorkFailing.
    package static let publishingSkipped = Self("publishing_skipped", .degraded, mayStop: .anyNode)
}
