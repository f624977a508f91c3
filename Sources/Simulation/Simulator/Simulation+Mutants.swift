package import Environment

extension Simulation {
    /// Whether the cluster simulation is expected to catch a mutant. The others need a coincidence that only Raft's own simulation reaches
    /// often enough.
    package static func catches(_ mutant: Mutant) -> Bool { mutant != .commitOlderTerm && mutant != .newcomerVotes }

    /// Tunes the profile for a mutant. Some mutants show only when several unlikely events coincide.
    static func weather(for mutant: Mutant?, _ profile: inout Profile) {
        guard let mutant else { return }
        profile.duration = .seconds(15)
        profile.disk.syncFailureChance = 0
        profile.traffic.transactors = 0
        profile.hasBitRot = mutant == .damagedRecordsServed
        profile.limits.journal.bypassBytesMin = mutant == .bypassNotSynced ? 1 : .max
        switch mutant {
        case .damagedRecordsServed:
            profile.resize(to: 3)
            profile.limits.recordLog.tailBytesMax = 0
            profile.traffic.guests = 1
        case .voteNotSynced, .doubleVote, .commitOlderTerm:
            profile.resize(to: 3)
            profile.faultPause = .milliseconds(300)
            profile.downMax = .milliseconds(20)
            profile.syncMax = .milliseconds(400)
            profile.delayMax = .milliseconds(30)
            profile.loss = 0.05
            profile.limits.raft.electionTicks = 3
        case .readUnconfirmed:
            // A leader is paused, with requests queued for it, while another is elected.
            profile.resize(to: 3)
            profile.misfortunes = [.pause, .isolate, .freeze]
            profile.faultPause = .milliseconds(1500)
            profile.pauseMax = .milliseconds(1400)
            profile.cutMax = .seconds(1)
            profile.limits.raft.electionTicks = 3
            profile.syncMax = .milliseconds(2)
            profile.delayMax = .milliseconds(10)
            profile.loss = 0
            profile.producePause = .milliseconds(5)
            profile.partitions = 1
            profile.consumers = 6
            profile.traffic = .none
        case .conflictKept:
            profile.resize(to: 3)
            profile.faultPause = .milliseconds(500)
            profile.producePause = .milliseconds(5)
        case .answerBeforeSync:
            profile.faultPause = .milliseconds(500)
            profile.syncMax = .milliseconds(100)
        case .tornTailAccepted, .segmentNotSynced, .segmentTailKept, .bypassNotSynced:
            // A partition's only replica goes offline if it lacks bypassed entries, and a hunt ignores a stalled cluster.
            profile.resize(to: mutant == .bypassNotSynced ? 3 : 1)
            profile.faultPause = .milliseconds(300)
            profile.downMax = .milliseconds(50)
            profile.disk.flipChance = 0.3
        case .snapshotSuffixLost, .installNotSynced:
            // Nodes go down one at a time, long enough to need a snapshot, and then lose power again.
            profile.resize(to: 3)
            profile.misfortunes = [.powerLoss]
            profile.faultPause = .milliseconds(1200)
            profile.downMax = .milliseconds(500)
            profile.limits.raft.appliedEntriesKept = 0
            profile.limits.snapshots.pieceBytesMax = 1
            profile.syncMax = .milliseconds(3)
            profile.delayMax = .milliseconds(2)
            profile.loss = 0
            profile.producePause = .milliseconds(10)
            profile.retentionBytes = nil
        case .staleSuffixKept:
            // A briefly isolated leader has more conflicting entries than the others have committed since. It installs a snapshot, and is
            // killed before its journal records that.
            profile.resize(to: 3)
            profile.misfortunes = [.isolate, .isolate, .kill]
            profile.faultPause = .milliseconds(800)
            profile.cutMax = .milliseconds(800)
            profile.downMax = .milliseconds(50)
            profile.limits.raft.appliedEntriesKept = 0
            profile.limits.raft.electionTicks = 5
            profile.syncMax = .milliseconds(100)
            profile.backgroundMax = .milliseconds(1)
            profile.delayMax = .milliseconds(2)
            profile.loss = 0
            profile.partitions = 1
            profile.producers = 16
            profile.producePause = .milliseconds(100)
        case .controllerUnconfirmed:
            standStill(&profile)
            // The controller must be paused while it has no proposal in flight, so there is one slow admin and many pauses.
            profile.misfortunes = [.freeze]
            profile.duration = .seconds(40)
            profile.faultPause = .milliseconds(2500)
            profile.traffic.admins = 1
            profile.traffic.adminOperationsMax = 500
            profile.traffic.adminPause = .milliseconds(40)
            profile.traffic.probeChance = 0
            profile.traffic.watchers = 6
        case .coordinatorUnconfirmed:
            standStill(&profile)
            profile.limits.groups.shards = 1
            profile.traffic.groups.committers = 2
            profile.traffic.groups.readers = 2
            profile.traffic.groups.operationsMax = 1000
            profile.traffic.groups.committerPause = .milliseconds(10)
        case .beginningAtFormerLeaderForgotten:
            // A frozen leader keeps a producer's first batch, and the next one goes to its successor.
            quiet(&profile, nodes: 3)
            profile.misfortunes = [.freeze]
            profile.duration = .seconds(10)
            profile.faultPause = .seconds(2)
            profile.cutMax = .seconds(2)
            profile.pauseMax = .seconds(2)
            profile.partitions = 6
            profile.producePause = .milliseconds(200)
            profile.traffic.idempotentProducers = 24
        case .overtakenBatchForgotten:
            // A leader replicates a batch and is cut off before it can respond. Later batches go to its successor. It must stay
            // paused meanwhile, because a running leader without a majority fails its requests at once.
            quiet(&profile, nodes: 3)
            profile.misfortunes = [.freeze]
            profile.duration = .seconds(16)
            profile.faultPause = .seconds(3)
            profile.cutMax = .seconds(2)
            profile.pauseMax = .seconds(4)
            profile.syncMax = .milliseconds(20)
            profile.partitions = 1
            profile.producePause = .milliseconds(30)
            profile.traffic.idempotentProducers = 16
            profile.traffic.hasWindowPerConnection = true
        case .refusedBeginningForgotten:
            // New producers start while leaders change.
            profile.resize(to: 3)
            profile.misfortunes = [.kill, .isolate, .fullDisk]
            profile.faultPause = .milliseconds(800)
            profile.downMax = .milliseconds(50)
            profile.producePause = .milliseconds(5)
            profile.traffic.idempotentProducers = 6
        case .producerIDsUnlogged:
            profile.traffic.idempotentProducers = 3
        case .producersNotRestored:
            profile.resize(to: 1)
            profile.misfortunes = [.checkpoint, .kill, .powerLoss]
            profile.traffic.idempotentProducers = 2
        case .sessionChangeForgotten, .sessionRecordsKeptBack:
            profile.traffic.sessionConsumers = 2
        case .fullDiskAcknowledged, .stalledEntriesDropped:
            profile.misfortunes = [.fullDisk, .kill, .fullDisk]
            profile.faultPause = .seconds(1)
            profile.traffic.fullMax = .seconds(1)
        case .skipGenerationFence, .zombieCommitAccepted, .memberDedupedByClientID:
            profile.traffic.groups.groups = 2
            profile.traffic.groups.members = 4
            profile.traffic.groups.goingChance = 0.005
        case .answerBeforeQuorum:
            // The power fails while the journal is writing a decision that was already acknowledged.
            profile.resize(to: 1)
            profile.misfortunes = [.powerLoss, .kill]
            profile.faultPause = .milliseconds(500)
            profile.downMax = .milliseconds(50)
            profile.syncMax = .milliseconds(100)
            profile.traffic.groups.committers = 4
            profile.traffic.groups.operationsMax = 1000
        case .sessionNotRebuilt:
            // Coordinators change constantly, and only their session timers can detect a crashed member.
            profile.resize(to: 3)
            profile.misfortunes = [.kill]
            profile.faultPause = .seconds(1)
            profile.downMax = .milliseconds(50)
            profile.delayMax = .milliseconds(2)
            profile.loss = 0
            profile.traffic.groups.groups = 2
            profile.traffic.groups.members = 2
            profile.traffic.groups.goingChance = 0.003
        case .leaveUnlogged:
            // Groups must become empty. Otherwise the next generation's record would correct the member list anyway.
            profile.faultPause = .seconds(5)
            profile.traffic.groups.groups = 2
            profile.traffic.groups.members = 1
            profile.traffic.groups.goingChance = 0.005
        case .lateJoinerOrphaned:
            // Avoid other rebalances, which would admit the late member.
            profile.faultPause = nil
            profile.delayMax = .milliseconds(30)
            profile.limits.groups.joinWaitMax = .milliseconds(5)
            profile.traffic.groups.groups = 2
            profile.traffic.groups.members = 6
            profile.traffic.groups.goingChance = 0
        case .staticNotFenced:
            profile.traffic.groups.groups = 2
            profile.traffic.groups.members = 3
            profile.traffic.groups.staticChance = 1
            profile.traffic.groups.goingChance = 0.01
        case .deletionNotInHistory, .historyNotRebuilt:
            // A transactor makes the nodes start with the current release, which has the history.
            profile.traffic.groups.admins = 2
            profile.traffic.groups.checksHistory = true
            profile.traffic.transactors = 1
            OffsetHistorian.adjust(&profile.limits.groups)
        case .expiryWhileMembers: profile.traffic.groups.keepers = 2
        case .expiryForgotten, .deletedGroupResurrects, .offsetsNotRebuilt: profile.traffic.groups.admins = 2
        case .caretakerTellsEnd:
            // Two of three nodes are down most of the time, and the third learns of their last commits late or never.
            profile.resize(to: 3)
            profile.misfortunes = [.kill]
            profile.faultPause = .milliseconds(400)
            profile.downMax = .seconds(3)
            profile.delayMax = .milliseconds(30)
            profile.producePause = .milliseconds(5)
            profile.consumers = 6
        case .followerReadsAhead:
            // A briefly isolated leader becomes a follower again, with entries that no other replica has.
            profile.resize(to: 3)
            profile.misfortunes = [.isolate]
            profile.faultPause = .seconds(2)
            profile.cutMax = .milliseconds(900)
            profile.delayMax = .milliseconds(10)
            profile.loss = 0
            profile.partitions = 1
            profile.producePause = .milliseconds(10)
            profile.traffic.rackConsumers = 4
        case .leaderRefusesAhead:
            profile.resize(to: 3)
            profile.faultPause = nil
            profile.syncMax = .milliseconds(50)
            profile.traffic.rackConsumers = 4
        case .tombstonesGoAlone:
            // Some replicas lag while the others compact, and then catch up in chunks from whichever node leads.
            profile.resize(to: 3)
            profile.misfortunes = [.kill, .isolate]
            profile.faultPause = .milliseconds(800)
            profile.downMax = .seconds(2)
            profile.limits.raft.appliedEntriesKept = 0
            profile.producePause = .milliseconds(5)
            profile.delayMax = .milliseconds(2)
            profile.loss = 0
            profile.traffic = .none
            profile.traffic.keyedProducers = 3
        case .tombstonesGoBeforeArchive:
            quiet(&profile, nodes: 1)
            profile.delayMax = .milliseconds(1)
            profile.partitions = 1
            profile.producePause = .milliseconds(50)
            profile.traffic.isArchived = true
            profile.traffic.keyedProducers = 6
        case .abortIndexIgnored, .archivedAbortsForgotten:
            quiet(&profile, nodes: 1)
            profile.traffic.transactors = 3
            profile.limits.recordLog.abortedPerSegment = 1
            profile.traffic.isArchived = mutant == .archivedAbortsForgotten
        case .restorePassesRecoveryPoint, .recoveryPointWithoutHold, .recoveryPointBeforeUpload:
            // Slow messages keep the markers of a commit apart.
            quiet(&profile, nodes: 3)
            profile.duration = .seconds(8)
            profile.delayMax = .milliseconds(10)
            profile.traffic.transactors = 2
            profile.limits.recordLog.abortedPerSegment = 5
            profile.traffic.isArchived = true
        case .newestRecordCleaned, .cleanedOffsetsMove: profile.traffic.keyedProducers = 3
        case .undecidedRead, .abortedNotTold, .markerWrittenTwice, .lateTransactionalBatchTaken, .fencedProducerHeard, .outcomeForgotten,
            .offsetsCountEarly:
            profile.traffic.transactors = 3
        case .rightsKept, .quotasKept: profile.traffic.guests = 2
        case .publishedTooEarly:
            profile.traffic.isArchived = true
            profile.retentionBytes = nil
            profile.producePause = .milliseconds(20)
        case .leftoversRestored:
            // Records arrive slowly, so an upload that is repeated after a lost response covers more offsets than the first.
            quiet(&profile, nodes: 1)
            profile.duration = .seconds(40)
            profile.delayMax = .milliseconds(1)
            profile.partitions = 4
            profile.producers = 4
            profile.producePause = .milliseconds(400)
            profile.valueBytesMax = 10
            profile.retentionBytes = nil
            profile.traffic.isArchived = true
        case .unarchivedDropped, .unsentCountsAsArchived:
            profile.traffic.isArchived = true
            profile.retentionBytes = nil
            profile.producePause = .milliseconds(5)
        case .deletedFilesKept:
            profile.misfortunes = [.pause, .checkpoint]
            profile.traffic.admins = 2
        case .returningReplicaKeepsRecords: quiet(&profile, nodes: 3, with: [.transactions, .returningReplica])
        case .movedReplicaKept: quiet(&profile, nodes: 3, with: [.returningReplica])
        case .abortAfterCommitRejected, .staleCommitAcknowledged, .lastEpochNotRotated, .openTransactionHidden,
            .transactionTimeoutRestarted:
            quiet(&profile, nodes: 3, with: [.transactions])
        case .offsetsAppliedInMarkerOrder: quiet(&profile, nodes: 1, with: [.offsetRaces])
        case .plainBatchInsideTransaction, .producersEvictedByTimestamp, .tombstoneStopsCompaction, .reusedSequenceAcknowledged:
            quiet(&profile, nodes: 1, with: [.oddInputs])
        case .partitionGivenBeforeRevoked, .memberEpochReused, .waitingMemberForgotten, .staleMemberEpochCommits, .staleAssignmentInstalled,
            .newTopicUnmatched, .migrationForgetsOwners:
            quiet(&profile, nodes: 1)
            profile.producePause = .milliseconds(500)
            // An assignment must take long enough for the group to change meanwhile.
            if mutant == .staleAssignmentInstalled {
                profile.limits.groups.inlineAssignmentMax = 0
                profile.syncMax = .milliseconds(100)
            }
            profile.traffic.groups.consumerGroups = mutant == .migrationForgetsOwners ? [.rolling, .rolling] : [.consumer]
        default: break
        }
    }

    /// A fast cluster without node faults and with few clients. Its seeds are cheap, and the caller adds what its mutant needs.
    private static func quiet(_ profile: inout Profile, nodes: Int, with edgeCases: [EdgeCase] = []) {
        profile.resize(to: nodes)
        profile.edgeCases = edgeCases
        profile.faultPause = nil
        profile.syncMax = .milliseconds(2)
        profile.delayMax = .milliseconds(2)
        profile.loss = 0
        profile.limits.groups.shards = 1
        profile.producers = 1
        profile.consumers = 1
        profile.wireClients = 1
        profile.traffic = .none
        profile.traffic.groups.groups = 0
        profile.traffic.groups.committers = 0
        profile.traffic.groups.admins = 0
        profile.traffic.groups.keepers = 0
    }

    /// Leaders are paused or isolated while others are elected. They keep responding to clients, which try all nodes and time out quickly.
    private static func standStill(_ profile: inout Profile) {
        profile.resize(to: 3)
        profile.misfortunes = [.freeze, .isolate]
        profile.duration = .seconds(20)
        profile.faultPause = .seconds(5)
        profile.pauseMax = .seconds(2)
        profile.cutMax = .seconds(4)
        profile.limits.raft.electionTicks = 3
        profile.limits.raft.heartbeatTicks = 1
        profile.syncMax = .milliseconds(2)
        profile.delayMax = .milliseconds(5)
        profile.driftMax = 0
        profile.loss = 0
        profile.partitions = 1
        profile.producers = 1
        profile.consumers = 1
        profile.wireClients = 1
        profile.traffic = .none
        profile.traffic.patience = .milliseconds(600)
        profile.traffic.groups.groups = 0
        profile.traffic.groups.committers = 0
        profile.traffic.groups.admins = 0
    }
}
