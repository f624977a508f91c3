import ClusterHealth
import ClusterMetadata
import Environment
import Gateway
import KafkaProtocol
import Node
import PrometheusText
import Quotas
import Replication
import Storage

// Writes the metric families of a survey.

extension MetricsText {
    /// The metrics that are available while the node is starting.
    mutating func writeStart(process: ProcessFigures?) {
        begin(.ready)
        add(0)
        begin(.healthy)
        add(0)
        if let process { write(process) }
    }

    /// - Parameters:
    ///   - process: nil if the system does not report process statistics.
    ///   - seriesMax: the series limit of a per-partition or per-group metric.
    mutating func write(_ survey: Survey, process: ProcessFigures?, seriesMax: Int) {
        writeClients(survey)
        var omitted = writeQuotas(survey, seriesMax: seriesMax)
        omitted += writeGroups(survey, seriesMax: seriesMax)
        for feature in survey.node.features {
            omitted += type(of: feature).metrics?.write(survey.cores, into: &self, seriesMax: seriesMax) ?? 0
        }
        writeTransactions(survey)
        omitted += writeTopics(survey, seriesMax: seriesMax)
        writeReplication(survey)
        write(HealthVerdict(survey.node.gateway.health.facts))
        write(survey.node.environment.jobs)
        write(survey.node.gateway.health.limitUsages(survey.image))
        writeNode(survey, omitted: omitted)
        if let process { write(process) }
    }

    private mutating func writeNode(_ survey: Survey, omitted: Int) {
        let node = survey.node
        let image = survey.image
        begin(.info)
        add(1, "\(node.configuration.id)", "\(image.clusterID)", survey.version)
        begin(.ready)
        add(survey.isReady ? 1 : 0)
        begin(.peerUp)
        let living = Set(node.nodes.living)
        for peer in image.nodesInOrder where peer.id != node.configuration.id { add(living.contains(peer.id) ? 1 : 0, "\(peer.id)") }
        begin(.peerRoundTrip)
        for peer in living.sorted() {
            if let time = node.nodes.roundTrips[peer] { add(time / .seconds(1), "\(peer)") }
        }
        begin(.forwardingStalled)
        let stalled = node.gateway.forwardingPeers.stalled
        for peer in image.nodesInOrder where peer.id != node.configuration.id { add(stalled.contains(peer.id) ? 1 : 0, "\(peer.id)") }
        begin(.metadataAge)
        add(node.gateway.health.metadataAge / .seconds(1))
        begin(.certificateExpiry)
        for (file, end) in node.gateway.health.certificates.ends.sorted(by: { $0.key < $1.key }) { add(end.milliseconds / 1000, file) }
        begin(.diskFree)
        // Omit the sample if the free space cannot be read.
        do throws(DiskError) { add(try node.environment.disk.freeBytes()) } catch { node.environment.log(.debug, "metrics: \(error)") }
        begin(.diskWritten)
        add(node.environment.disk.traffic.written)
        let shares = node.gateway.health.memory.shares
        begin(.recordMemory)
        for share in shares { add(share.bytes, share.kind.rawValue) }
        begin(.recordMemoryMax)
        for share in shares { add(share.bytesMax, share.kind.rawValue) }
        begin(.auditEvents)
        for kind in AuditEvent.Kind.allCases {
            for fate in AuditLog.Fate.allCases { add(node.configuration.audit?.count(of: kind, fate) ?? 0, kind.rawValue, fate.rawValue) }
        }
        begin(.omitted)
        add(omitted)
    }

    private mutating func write(_ process: ProcessFigures) {
        begin(.processor)
        add(process.processorSeconds)
        begin(.resident)
        add(process.residentBytes)
        begin(.virtual)
        add(process.virtualBytes)
        begin(.descriptors)
        add(process.descriptors)
        begin(.descriptorsMax)
        add(process.descriptorsMax)
        begin(.startTime)
        if let startedAt = ProcessFigures.startedAt { add(startedAt) }
    }

    // MARK: - Clients

    private mutating func writeClients(_ survey: Survey) {
        writeRequests(survey)
        let traffic = survey.cores.map(\.traffic)
        begin(.requestBytesInFlight)
        add(survey.node.budget.bytesUsed)
        begin(.received)
        add(traffic.reduce(0) { $0 + $1.bytesIn })
        begin(.sent)
        add(traffic.reduce(0) { $0 + $1.bytesOut })
        begin(.connections)
        add(survey.cores.reduce(0) { $0 + $1.connections })
        begin(.connectionsOpened)
        add(traffic.reduce(0) { $0 + $1.opened })
        begin(.connectionsRefused)
        add(traffic.reduce(0) { $0 + $1.refusedByNode }, "node")
        add(traffic.reduce(0) { $0 + $1.refusedByAddress }, "address")
        begin(.connectionsThrottled)
        add(traffic.reduce(0) { $0 + $1.throttled })
        begin(.handshakesFailed)
        add(traffic.reduce(0) { $0 + $1.unsecured })
        begin(.connectionsClosed)
        for reason in CloseReason.Kind.allCases { add(traffic.reduce(0) { $0 + ($1.closed[reason] ?? 0) }, reason.rawValue) }
    }

    /// - Returns: how many series were left out.
    private mutating func writeQuotas(_ survey: Survey, seriesMax: Int) -> Int {
        let rests = survey.node.gateway.quotas.rests
        begin(.quotaRests)
        for rest in rests.prefix(seriesMax) {
            let names = [rest.entity.user, rest.entity.clientID, rest.entity.address].map { $0?.name?.text ?? "" }
            add(rest.time / .seconds(1), [rest.quota.rawValue] + names)
        }
        return max(0, rests.count - seriesMax)
    }

    private mutating func writeRequests(_ survey: Survey) {
        var durations: [ApiKey: DurationHistogram] = [:]
        var failures: [ApiKey: [ErrorCode: UInt64]] = [:]
        for core in survey.cores {
            for (apiKey, histogram) in core.requests.byAPI { durations[apiKey, default: DurationHistogram()] += histogram }
            for (failure, count) in core.requests.failures { failures[failure.apiKey, default: [:]][failure.error, default: 0] += count }
        }
        let inOrder = durations.sorted { $0.key < $1.key }
        begin(.requests)
        for (apiKey, histogram) in inOrder {
            let failed = (failures[apiKey] ?? [:]).sorted { $0.key.rawValue < $1.key.rawValue }
            // A request that completes during the report may be counted as a failure before it is in the histogram.
            let all = histogram.count
            add(all - min(all, failed.reduce(0) { $0 + $1.value }), "\(apiKey)", ErrorCode.none.name)
            for (error, count) in failed { add(count, "\(apiKey)", error.name) }
        }
        begin(.requestDuration)
        for (apiKey, histogram) in inOrder { add(histogram, "\(apiKey)") }
    }

    // MARK: - Topics

    /// - Returns: how many series were left out.
    private mutating func writeTopics(_ survey: Survey, seriesMax: Int) -> Int {
        let names = survey.image.topicNamesInOrder
        begin(.topicBytes)
        for name in names.prefix(seriesMax) {
            let replicas = survey.replicas(of: name)
            if !replicas.isEmpty { add(replicas.reduce(0) { $0 + $1.bytes }, name) }
        }
        let count = writeOffsets(.partitionEnd, names, survey, seriesMax) { $0.logEnd }
        _ = writeOffsets(.partitionStart, names, survey, seriesMax) { $0.logStart }
        writeCompaction(survey, names, seriesMax)
        for feature in survey.node.features {
            type(of: feature).topicMetrics?.write(names, replicas: survey.replicas, into: &self, seriesMax: seriesMax)
        }
        begin(.segments)
        add(survey.partitions.values.reduce(0) { $0 + $1.segments })
        // The start and end offset metrics omit the same number of series.
        return max(0, names.count - seriesMax) + 2 * max(0, count - seriesMax)
    }

    private mutating func writeCompaction(_ survey: Survey, _ names: [String], _ seriesMax: Int) {
        let topics = names.lazy.compactMap { name -> (name: String, replicas: [CompactionReport])? in
            let replicas = (survey.image.topics[name]?.partitions ?? []).compactMap { survey.partitions[$0.group]?.compaction }
            return replicas.isEmpty ? nil : (name, replicas)
        }.prefix(seriesMax)
        begin(.compactionDirty)
        for topic in topics { add(topic.replicas.reduce(0) { $0 + $1.dirtyBytes }, topic.name) }
        begin(.compactionSaved)
        for topic in topics { add(topic.replicas.reduce(0) { $0 + $1.savedBytes }, topic.name) }
        begin(.compactionLast)
        for topic in topics {
            if let last = topic.replicas.compactMap({ $0.last?.milliseconds }).max() { add(last / 1000, topic.name) }
        }
        begin(.compactionFailing)
        for topic in topics { add(topic.replicas.count { $0.isInTrouble }, topic.name) }
    }

    /// Writes one offset for each partition that this node leads.
    /// - Returns: the number of those partitions.
    private mutating func writeOffsets(
        _ metric: Metric, _ names: [String], _ survey: Survey, _ seriesMax: Int, _ offset: (PartitionReport) -> Int64
    ) -> Int {
        var count = 0
        begin(metric)
        for name in names {
            let partitions = survey.image.topics[name]?.partitions ?? []
            let led = partitions.indices.compactMap { index -> (last: Int32, value: Int64)? in
                guard let replica = survey.partitions[partitions[index].group], replica.isLeading else { return nil }
                return (Int32(index), offset(replica))
            }
            add(labels(name), count: min(led.count, max(0, seriesMax - count))) { led[$0] }
            count += led.count
        }
        return count
    }

    // MARK: - Replication

    private mutating func writeReplication(_ survey: Survey) {
        let reports = survey.cores.map(\.replication)
        let inOrder = GroupKind.allCases.map { kind in
            (kind.rawValue, reports.compactMap { $0.counts[kind] }.reduce(into: ReplicationReport.Counts(), +=))
        }
        begin(.raftGroups)
        for (kind, count) in inOrder {
            add(count.led, kind, "leader")
            add(count.followed, kind, "follower")
            add(count.leaderless, kind, "leaderless")
        }
        begin(.underReplicated)
        for (kind, count) in inOrder { add(count.underReplicated, kind) }
        begin(.elections)
        for (kind, count) in inOrder { add(count.electionsWon, kind) }
        begin(.termMax)
        for (kind, count) in inOrder where count.termMax > 0 { add(count.termMax, kind) }
        begin(.commitDuration)
        for (kind, count) in inOrder { add(count.commits, kind) }
        begin(.followerLag)
        let peers = Set(reports.flatMap(\.lag.keys)).sorted()
        for peer in peers { add(reports.compactMap { $0.lag[peer] }.max() ?? 0, "\(peer)") }
        begin(.snapshotsComing)
        add(reports.reduce(0) { $0 + $1.snapshotsComing })
        begin(.snapshotsInstalled)
        add(reports.reduce(0) { $0 + $1.snapshotsInstalled })
        begin(.snapshotBytesSent)
        add(reports.reduce(0) { $0 + $1.snapshotBytesSent })
        let repairs = survey.cores.map(\.selfRepair)
        begin(.scrubbedBytes)
        add(repairs.reduce(0) { $0 + $1.scrubbedBytes })
        begin(.scrubPasses)
        add(repairs.map(\.scrubPasses).min() ?? 0)
        begin(.damageFound)
        add(repairs.reduce(0) { $0 + $1.damageFound })
        begin(.repairedSegments)
        add(repairs.reduce(0) { $0 + $1.repairedSegments })
        let journal = survey.node.journalStatistics
        begin(.journalSync)
        add(journal.syncs)
        begin(.journalWritten)
        add(journal.bytesWritten)
        begin(.journalErasures)
        add(survey.node.journalErasures)
        begin(.journalBytes)
        add(journal.totalBytes)
        begin(.journalPending)
        add(journal.uncheckpointedBytes)
        begin(.slowDisk)
        add(survey.node.problems.all.contains { $0.kind == .slowDisk } ? 1 : 0)
    }
}
