extension NodeProblem {
    /// The name of a problem in JSON and metrics. It is not an enum, because a node of a newer release may report kinds that this one does
    /// not know.
    package struct Kind: Sendable, Hashable, CustomStringConvertible {
        package let rawValue: String

        package init(_ rawValue: String) { self.rawValue = rawValue }

        package var description: String { rawValue }

        /// Unavailable: The metadata group has no leader. Topics cannot be created or changed. Remedy: Start the nodes that are down. If
        /// their disks are lost, see docs/operate/recovery.md.
        package static let noController = Kind("no_controller")
        /// Unavailable: Coordinator shards have no leader. Their consumer groups and transactions wait. Remedy: Start the nodes that are
        /// down. If their disks are lost, see docs/operate/recovery.md.
        package static let noCoordinator = Kind("no_coordinator")
        /// Unavailable: Partitions can be neither read nor written. Remedy: Start the nodes that are down. If their disks are lost, see
        /// docs/operate/recovery.md.
        package static let noLeader = Kind("no_leader")
        /// Unavailable: Partitions can be read, but not written. Remedy: Start the nodes that are down. If their disks are lost, see
        /// docs/operate/recovery.md.
        package static let noMajority = Kind("no_majority")
        /// Degraded: Replicas of partitions, coordinator shards or the metadata are offline, lagging or not voters yet. Remedy: Wait until
        /// they catch up. Do not stop another node.
        package static let underReplicated = Kind("under_replicated")
        /// Degraded or warning: The metadata and the coordinators have fewer than three voters. It is a warning if the cluster has two
        /// nodes or a partition has two replicas, which survive no loss. Remedy: Keep three nodes running that are not leaving, and use
        /// replication factor 3.
        package static let tooFewVoters = Kind("too_few_voters")
        /// Degraded: A node is stopped, is cut off, or waits for a controller before it accepts clients. Remedy: Start it, or replace it.
        package static let nodeDown = Kind("node_down")
        /// Degraded: Replicas are assigned to a node that the cluster does not list. Remedy: Start the node, or decommission it.
        package static let nodeUnknown = Kind("node_unknown")
        /// Degraded: Two running nodes have no contact with each other, or one cannot forward requests to the other. Remedy: Check the
        /// network, the peer addresses and the certificates.
        package static let nodesApart = Kind("nodes_apart")
        /// Degraded: A node has had no contact with the controller for 2 s, so its ACLs and settings may be old. Remedy: Start the nodes
        /// that are down, and check the network.
        package static let staleMetadata = Kind("stale_metadata")
        /// Unavailable: A node is running, but connecting to its advertised address fails or leads to another node. Remedy: Correct
        /// `advertised`. After a reset, TLS or SASL error, check `max.connections`, the node's certificate and the login first.
        package static let advertisedWrongly = Kind("advertised_wrongly")
        /// Warning: A node hands over its leaderships. It still votes. Remedy: Run `cluster activate` after the maintenance.
        package static let nodeDrained = Kind("node_drained")
        /// Degraded: A node is being decommissioned. Remedy: Finish with `cluster remove-node`, or cancel with `cluster activate`.
        package static let nodeLeaving = Kind("node_leaving")
        /// Degraded: A reassignment waits for a node that is down, or has made no progress for 120 s. Or no node can take a leaving node's
        /// replicas. Remedy: Start or add a node, or reassign the partitions.
        package static let moveStuck = Kind("move_stuck")
        /// Warning: A group of the consumer protocol has been `Assigning` or `Reconciling` without a new target for 120 s
        /// (`limits.groups.rebalance-stall-max-ms`), or one of its members has not revoked for that long. Remedy: Restart the consumer that
        /// the problem names. For a group in `Assigning`, read the coordinator's log.
        package static let rebalanceStuck = Kind("rebalance_stuck")
        /// Degraded: A share group's dead letters cannot be written. Their records stay unfinished. Remedy: Create the dead-letter topic
        /// with `errors.deadletterqueue.group.enable=true`, or fix the reported cause.
        package static let deadLettersStalled = Kind("dead_letters_stalled")
        /// Unavailable: Less than 2 MiB is free above the reserve. Writes and offset commits fail unless a majority of their replicas has
        /// space. Remedy: Enlarge the disk, delete topics or shorten their retention.
        package static let diskFull = Kind("disk_full")
        /// Warning: New partitions, consumer groups, group settings, ACLs, users, quotas or delegation tokens are rejected. Or a node has
        /// rejected a connection in the last minute because of `max.connections` or the open file limit, or a request because of a shared
        /// limit. Or a group's regular expression is too costly to match. Remedy: Delete what is unused, or raise the limit that the
        /// problem names.
        package static let limitReached = Kind("limit_reached")
        /// Degraded or warning: A certificate has expired, or (a warning) expires within 30 days. Remedy: Replace the file.
        package static let certificateEnds = Kind("certificate_ends")
        /// Warning: A node cannot compact a partition. Remedy: Free disk space, or fix the reported cause.
        package static let notCompacted = Kind("not_compacted")
        /// Warning: Uploads to tiered storage or deletions from it fail, or more data waits than still fits on the disk. Remedy: Check the
        /// object store.
        package static let notArchived = Kind("not_archived")
        /// Degraded: A node would not enforce the cluster's ACLs, or has a listener with a weaker protocol or without the cluster's
        /// authentication. It rejects all clients. Remedy: Restart it with the cluster's security settings.
        package static let servesNoClient = Kind("serves_no_client")
        /// Degraded: A node serves clients without enforcing ACLs, while other nodes enforce them. Remedy: Finish enabling ACLs.
        package static let aclsNotEnforced = Kind("acls_not_enforced")
        /// Warning: A node lacks one of the cluster's listeners, so it gets no leaderships. Clients of that listener see its replicas as
        /// offline, so commands that use it also report `under_replicated`. Remedy: Add the listener, or finish removing it from all nodes.
        package static let listenerMissing = Kind("listener_missing")
        /// Warning: A node's single-address listeners serve no client, because other nodes run an older release. Remedy: Upgrade the other
        /// nodes.
        package static let listenerWaiting = Kind("listener_waiting")
        /// Warning: The nodes differ in their super users, listeners or authentication settings. Or `security.downgrade.enable` is set.
        /// Remedy: Give all nodes the same settings, or finish the rolling restart.
        package static let securityDiffers = Kind("security_differs")
        /// Warning: `User:ANONYMOUS` is a super user, and a listener other than a local `PLAINTEXT` one admits clients without
        /// authentication. Remedy: Use a named super user.
        package static let anonymousSuperUser = Kind("anonymous_super_user")
        /// Degraded: A node's disk is slow or stalled. Remedy: Check the disk and other programs that use it, or replace it. A graceful
        /// stop waits for the disk; SIGKILL is safe.
        package static let slowDisk = Kind("slow_disk")
        /// Degraded: A node has run out of file descriptors or inodes. Reads and writes that need another file wait, and other nodes lead.
        /// Remedy: Raise the open file limit, or free inodes.
        package static let outOfFiles = Kind("out_of_files")
        /// Unavailable: Writes have waited or been rejected for 10 s, or a core has been blocked for 30 s.
        /// Remedy: Check the disks and the network that the problem names.
        package static let writesStalled = Kind("writes_stalled")
        /// Degraded: A follower has been unable to apply committed records for 10 s. Remedy: Check the node's log and its disk.
        package static let replicaStalled = Kind("replica_stalled")
        /// Degraded: A transaction is still open 30 s after it should have ended, so `read_committed` consumers wait.
        /// Remedy: Fix unavailable partitions and coordinators, or run `martlet transactions abort`.
        package static let transactionStalled = Kind("transaction_stalled")
        /// Degraded: A node has found damaged data on its disk. Remedy: Wait for the repair, and replace the disk if this recurs. If no
        /// copy is intact, follow the advice in the message.
        package static let damagedData = Kind("damaged_data")
        /// Degraded: A node has a damaged journal or checkpoint, or its disk was rolled back. Its replicas do not vote until they have
        /// caught up. Remedy: Start all other nodes, and wait. Do not empty the node. The message says if a recovery is needed.
        package static let lostHistory = Kind("lost_history")
        /// Degraded: A node of another cluster takes this cluster's nodes for its peers. One of the two was probably bootstrapped by
        /// mistake. Remedy: Decide which has your data, and restart the other's nodes with empty data directories and `--join-only`.
        package static let secondCluster = Kind("second_cluster")
        /// Degraded: A node has been unable to read the schema registry's topic for 10 s. It serves only the schemas that it knows.
        /// Remedy: Start the nodes with the replicas of `__martlet_schemas`.
        package static let registryUnavailable = Kind("registry_unavailable")
        /// Degraded: Objects of a partition that the node leads, the recovery point or offset files are missing from tiered storage.
        /// Remedy: Put back what `martlet archive verify` lists, or see docs/operate/recovery.md.
        package static let archiveIncomplete = Kind("archive_incomplete")
        /// Degraded: The controller cannot renew the recovery point, so a restore would go back further than it should. Remedy: Fix the
        /// reported cause, and run `martlet archive flush`. Every archived partition needs a leader.
        package static let recoveryPointStalled = Kind("recovery_point_stalled")
        /// Degraded: A node still holds deleted records past their deadline. Remedy: Look for a full, slow or failing disk. With many
        /// active partitions, raise `limits.disk.erasure-max-ms`.
        package static let erasureOverdue = Kind("erasure_overdue")
        /// Degraded: Another cluster owns the archive, so this one writes and deletes nothing there. Remedy: After a restore, move the
        /// clients and stop this cluster, or undo it with `martlet archive reclaim`. Otherwise give it a prefix of its own.
        package static let archiveNotOwned = Kind("archive_not_owned")
        /// Degraded: A node's bucket and prefix do not hold the cluster's archive, so it writes and deletes nothing there. Remedy: Correct
        /// the node's `archive` setting, and restart it.
        package static let archiveMisplaced = Kind("archive_misplaced")
        /// Degraded: The archive has changes that the cluster does not know, usually because it was started from a backup. It writes and
        /// deletes nothing there. Remedy: Keep the cluster's history with `martlet archive reclaim`, or restore into a new cluster.
        package static let archiveAhead = Kind("archive_ahead")
        /// Degraded: A restore from tiered storage is running or was interrupted, so consumers of its topics wait. Remedy: If it was
        /// interrupted, run the same `martlet archive restore` again.
        package static let restoreIncomplete = Kind("restore_incomplete")
        /// Degraded: Records wait for SeaweedMQ, which has stored no record of their partition for 120 s. Remedy: Check SeaweedMQ's broker
        /// and filer. The problem names the last error.
        package static let publishingStalled = Kind("publishing_stalled")
        /// Degraded: The controller cannot reach the source of a link. Remedy: Check the source, or change its address or credentials with
        /// `martlet mirror update`. If it is lost, run `martlet mirror promote --force`.
        package static let mirrorSourceDown = Kind("mirror_source_down")
        /// Degraded: A link does not copy a topic, a partition, offsets, ACLs or quotas, or a reversal is stuck. Remedy: `martlet mirror
        /// status` names the cause and the next command.
        package static let mirrorStalled = Kind("mirror_stalled")
        /// Degraded: A group has long been waiting to move from a link's source, or runs in both clusters. Remedy: Stop its members on the
        /// source. If the source is down, run `martlet mirror move-group`.
        package static let mirrorGroupStuck = Kind("mirror_group_stuck")
        /// Degraded: A producer has written to a topic on the source after its promotion. Those records are not copied. Remedy: Move the
        /// producer, and copy its records with `scripts/copy-records`. Deleting the link ends the problem.
        package static let mirrorSourceWritten = Kind("mirror_source_written")

        /// Whether the node's disk is full, slow, stalled or damaged. The cluster cannot rely on such a node while another is stopped.
        package var isDiskProblem: Bool {
            [Kind.diskFull, .slowDisk, .damagedData, .lostHistory, .outOfFiles, .replicaStalled].contains(self)
        }

        /// Whether the node leaves the archive alone, because it is not its cluster's.
        package var barsArchive: Bool {
            [Kind.archiveNotOwned, .archiveMisplaced, .archiveAhead].contains(self)
        }

        /// Every kind that this release can report.
        package static let all: [Kind] = [
            noController, noCoordinator, noLeader, noMajority, underReplicated, tooFewVoters, nodeDown, nodeUnknown, nodesApart,
            staleMetadata, advertisedWrongly, nodeDrained, nodeLeaving, moveStuck, diskFull, limitReached, certificateEnds,
            registryUnavailable,
            notCompacted, notArchived, servesNoClient, aclsNotEnforced, listenerMissing, securityDiffers, anonymousSuperUser,
            rebalanceStuck, listenerWaiting, slowDisk, outOfFiles, writesStalled, replicaStalled, transactionStalled, damagedData,
            lostHistory, secondCluster, archiveIncomplete, recoveryPointStalled, erasureOverdue, archiveNotOwned, archiveMisplaced,
            archiveAhead, restoreIncomplete, publishingStalled, deadLettersStalled, mirrorSourceDown, mirrorStalled, mirrorGroupStuck,
            mirrorSourceWritten,
        ]
    }
}
