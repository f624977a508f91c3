package import Environment

/// The node's configurable limits, by setting name. Limits for which Kafka has a name are in `BrokerConfigs` instead.
package enum LimitKeys {
    package enum Place: Sendable {
        case bytes(any WritableKeyPath<Limits, Int> & Sendable)
        case bytes64(any WritableKeyPath<Limits, Int64> & Sendable)
        case count(any WritableKeyPath<Limits, Int> & Sendable)
        case duration(any WritableKeyPath<Limits, Duration> & Sendable)
    }

    package static let all: [String: Place] = operational.merging(tuning) { _, _ in violated("a limit is declared once") }

    /// The limits that the manual or a message tells operators to change.
    private static let operational: [String: Place] = [
        memory: .bytes(\.memory.bytesMax),
        "limits.memory.shard-bytes-max": .bytes(\.memory.shardBytesMax),
        "limits.journal.total-bytes-max": .bytes64(\.journal.totalBytesMax),
        "limits.journal.free-bytes-reserve": .bytes64(\.journal.freeBytesReserve),
        "limits.disk.slow-sync-ms": .duration(\.disk.slowSync),
        "limits.disk.erasure-max-ms": .duration(\.disk.erasureMax),
        "limits.archive.audit-interval-ms": .duration(\.archive.auditInterval),
        "limits.archive.delay-max-ms": .duration(\.archive.delayMax),
        "limits.archive.heartbeat-interval-ms": .duration(\.archive.heartbeatInterval),
        "limits.archive.keep-inherited-ms": .duration(\.archive.keepInherited),
        "limits.archive.keep-replaced-ms": .duration(\.archive.keepReplaced),
        "limits.archive.stop-flush-max-ms": .duration(\.archive.stopFlushMax),
        "limits.archive.copies-bytes-max": .bytes64(\.archive.copiesBytesMax),
        "limits.schema-registry.schema-bytes-max": .bytes(\.schemaRegistry.schemaBytesMax),
        "limits.schema-registry.bytes-max": .bytes(\.schemaRegistry.bytesMax),
        "limits.schema-registry.versions-max": .count(\.schemaRegistry.versionsMax),
        "limits.schema-registry.check-max-ms": .duration(\.schemaRegistry.checkMax),
        "limits.links.drain-max-ms": .duration(\.links.drainMax),
        "limits.links.group-quiet-ms": .duration(\.links.groupQuiet),
        "limits.links.stall-max-ms": .duration(\.links.stallMax),
        "limits.seaweedmq.stall-max-ms": .duration(\.seaweedmq.stallMax),
        "limits.shares.partition-groups-max": .count(\.shares.partitionGroupsMax),
        "limits.shares.group-sessions-max": .count(\.shares.groupSessionsMax),
        "limits.shares.unfinished-ranges-max": .count(\.shares.unfinishedRangesMax),
        "limits.shares.ordered-records-max": .count(\.shares.orderedRecordsMax),
        "limits.shares.dead-letter-stall-max-ms": .duration(\.shares.deadLetterStallMax),
        "limits.snapshots.bytes-per-second": .bytes(\.snapshots.bytesPerSecond),
        "limits.record-log.producers-max": .count(\.recordLog.producersMax),
        "limits.scrub.bytes-per-second": .bytes(\.scrub.bytesPerSecond),
        "limits.scrub.interval-ms": .duration(\.scrub.interval),
        "limits.metadata.partitions-max": .count(\.metadata.partitionsMax),
        "limits.metadata.partitions-per-request-max": .count(\.metadata.partitionsPerRequestMax),
        "limits.metadata.leader-wait-max-ms": .duration(\.metadata.leaderWaitMax),
        "limits.metadata.absence-max-ms": .duration(\.metadata.absenceMax),
        "limits.metadata.large-topic-config-bytes-max": .bytes(\.metadata.largeTopicConfigBytesMax),
        "limits.groups.shards": .count(\.groups.shards),
        "limits.groups.join-wait-max-ms": .duration(\.groups.joinWaitMax),
        "limits.groups.heartbeat-hold-max-ms": .duration(\.groups.heartbeatHoldMax),
        "limits.groups.disconnect-grace-ms": .duration(\.groups.disconnectGrace),
        "limits.groups.member-metadata-bytes-max": .bytes(\.groups.memberMetadataBytesMax),
        "limits.groups.pending-members-max": .count(\.groups.pendingMembersMax),
        "limits.groups.groups-max": .count(\.groups.groupsMax),
        "limits.groups.history-reserve-bytes": .bytes(\.groups.historyReserveBytes),
        "limits.groups.parked-max": .count(\.groups.parkedMax),
        "limits.groups.group-metadata-bytes-max": .bytes(\.groups.groupMetadataBytesMax),
        "limits.groups.election-wait-max-ms": .duration(\.groups.electionWaitMax),
        "limits.groups.members-per-connection-max": .count(\.groups.membersPerConnectionMax),
        "limits.groups.heartbeat-pause-ms": .duration(\.groups.heartbeatPause),
        "limits.groups.rebalance-stall-max-ms": .duration(\.groups.rebalanceStallMax),
        "limits.groups.expressions-max": .count(\.groups.expressionsMax),
        "limits.connections.request-work-max": .count(\.connections.requestWorkMax),
        "limits.connections.request-decompressed-bytes-max": .bytes(\.connections.requestDecompressedBytesMax),
        "limits.connections.linger-max-ms": .duration(\.connections.lingerMax),
        "limits.connections.proxy-header-max-ms": .duration(\.connections.proxyHeaderMax),
        "limits.connections.proxy-header-bytes-max": .bytes(\.connections.proxyHeaderBytesMax),
    ]

    /// The limits that are only for tuning. `martlet settings` lists them on request.
    static let tuning: [String: Place] = [
        "limits.journal.segment-bytes": .bytes64(\.journal.segmentBytes),
        "limits.journal.uncheckpointed-bytes-max": .bytes64(\.journal.uncheckpointedBytesMax),
        "limits.journal.uncheckpointed-entries-max": .count(\.journal.uncheckpointedEntriesMax),
        "limits.journal.sync-bytes-max": .bytes(\.journal.syncBytesMax),
        "limits.journal.reappend-bytes-max": .bytes(\.journal.reappendBytesMax),
        "limits.journal.growth-bytes": .bytes(\.journal.growthBytes),
        "limits.journal.spare-segments-max": .count(\.journal.spareSegmentsMax),
        "limits.disk.recovery-ms": .duration(\.disk.recovery),
        "limits.disk.checkpoints-max": .count(\.disk.checkpointsMax),
        "limits.disk.checkpoint-threads": .count(\.disk.checkpointThreads),
        "limits.raft.uncommitted-bytes-max": .bytes(\.raft.uncommittedBytesMax),
        "limits.raft.append-bytes-max": .bytes(\.raft.appendBytesMax),
        "limits.raft.in-flight-appends-max": .count(\.raft.inFlightAppendsMax),
        "limits.raft.ticks-max": .count(\.raft.ticksMax),
        "limits.raft.groups-per-turn": .count(\.raft.groupsPerTurn),
        "limits.archive.object-bytes-max": .bytes(\.archive.objectBytesMax),
        "limits.archive.merge-objects-min": .count(\.archive.mergeObjectsMin),
        "limits.archive.uploads-max": .count(\.archive.uploadsMax),
        "limits.raft.commit-notice-interval-ms": .duration(\.raft.commitNoticeInterval),
        "limits.schema-registry.wait-max-ms": .duration(\.schemaRegistry.waitMax),
        "limits.links.offset-interval-ms": .duration(\.links.offsetInterval),
        "limits.links.topic-interval-ms": .duration(\.links.topicInterval),
        "limits.record-log.tail-bytes-max": .bytes(\.recordLog.tailBytesMax),
        "limits.record-log.node-tail-bytes-max": .bytes(\.recordLog.nodeTailBytesMax),
        "limits.record-log.search-bytes-max": .bytes(\.recordLog.searchBytesMax),
        "limits.record-log.aborted-per-segment": .count(\.recordLog.abortedPerSegment),
        "limits.record-log.open-files-max": .count(\.recordLog.openFilesMax),
        "limits.metadata.silence-max-ms": .duration(\.metadata.silenceMax),
        "limits.metadata.auto-created-per-request-max": .count(\.metadata.autoCreatedPerRequestMax),
        "limits.groups.join-quiet-ms": .duration(\.groups.joinQuiet),
        "limits.groups.disconnect-return-ms": .duration(\.groups.disconnectReturn),
        "limits.groups.disconnect-notice-ms": .duration(\.groups.disconnectNotice),
        "limits.groups.disconnect-storm-min": .count(\.groups.disconnectStormMin),
        "limits.groups.offsets-removed-max": .count(\.groups.offsetsRemovedMax),
        "limits.groups.history-interval-ms": .duration(\.groups.historyInterval),
        "limits.groups.history-samples-max": .count(\.groups.historySamplesMax),
        "limits.groups.history-events-max": .count(\.groups.historyEventsMax),
        "limits.groups.history-bytes-max": .bytes(\.groups.historyBytesMax),
        "limits.groups.pending-await-max-ms": .duration(\.groups.pendingAwaitMax),
        "limits.groups.new-member-join-max-ms": .duration(\.groups.newMemberJoinMax),
        "limits.groups.heartbeat-interval-assumed-ms": .duration(\.groups.heartbeatIntervalAssumed),
        "limits.groups.deadlines-per-turn": .count(\.groups.deadlinesPerTurn),
        "limits.groups.unheard-min-ms": .duration(\.groups.unheardMin),
        "limits.groups.heartbeat-rate-max": .count(\.groups.heartbeatRateMax),
        "limits.groups.reconnect-wait-ms": .duration(\.groups.reconnectWait),
        "limits.groups.inline-assignment-max": .count(\.groups.inlineAssignmentMax),
        "limits.connections.requests-in-flight-max": .count(\.connections.requestsInFlightMax),
        "limits.connections.request-bytes-in-flight-max": .bytes(\.connections.requestBytesInFlightMax),
        "limits.connections.node-request-bytes-in-flight-max": .bytes(\.connections.nodeRequestBytesInFlightMax),
        "limits.connections.request-answer-bytes-max": .bytes(\.connections.requestAnswerBytesMax),
        "limits.connections.answer-bytes-max": .bytes(\.connections.answerBytesMax),
        "limits.connections.stalled-frame-max-ms": .duration(\.connections.stalledFrameMax),
        "limits.connections.handshake-max-ms": .duration(\.connections.handshakeMax),
    ]

    /// Descriptions of the defaults that depend on the machine.
    static let standardsInWords = [memory: "a quarter of the memory of the machine or container"]
    package static let memory = "limits.memory.bytes-max"

    /// Sets a limit.
    /// - Returns: false if the key does not name a limit.
    static func set(_ setting: Setting, in limits: inout Limits) throws(ConfigurationError) -> Bool {
        guard let place = all[setting.key] else { return false }
        func number(_ value: Int?) throws(ConfigurationError) -> Int {
            guard let value else { throw ConfigurationError(setting, allowed: place.allowed) }
            return value
        }
        switch place {
        case .bytes(let path): limits[keyPath: path] = try number(ByteSize(setting.value)?.bytes)
        case .bytes64(let path): limits[keyPath: path] = Int64(try number(ByteSize(setting.value)?.bytes))
        case .count(let path): limits[keyPath: path] = try number(positive(setting.value))
        case .duration(let path): limits[keyPath: path] = .milliseconds(try number(positive(setting.value)))
        }
        return true
    }

    private static func positive(_ text: String) -> Int? { Int(text).flatMap { $0 >= 1 && $0 < 1 << 53 ? $0 : nil } }
}

extension LimitKeys.Place {
    var allowed: String {
        switch self {
        case .bytes, .bytes64: "bytes, for instance 65536 or 64MiB"
        case .count: "a number, 1 or more"
        case .duration: "milliseconds, 1 or more"
        }
    }

    /// This limit's value in `limits`, formatted as in a configuration file.
    func text(in limits: Limits) -> String {
        switch self {
        case .bytes(let path): ByteSize(bytes: limits[keyPath: path]).description
        case .bytes64(let path): ByteSize(bytes: Int(limits[keyPath: path])).description
        case .count(let path): "\(limits[keyPath: path])"
        case .duration(let path): "\(limits[keyPath: path].nanosecondsSaturating / 1_000_000)"
        }
    }
}
