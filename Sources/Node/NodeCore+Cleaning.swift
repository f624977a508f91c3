import ClusterMetadata
import Environment
import PeerCalls
import Replication
import Storage

// Compaction: a core cleans its partitions one after another, first the one that needs it most.

/// When a core looks next for logs to compact.
struct CleaningSchedule {
    var next: Instant
    var isBusy = false
}

extension NodeCore {
    func cleanLogs(at now: Instant) {
        guard !cleaning.isBusy, now >= cleaning.next else { return }
        func value(_ name: String) -> String? {
            gateway.metadata.brokerValue(name, node: node.configuration.id, staticConfigs: node.configuration.settings)
        }
        let pause = Duration.milliseconds(value("log.cleaner.backoff.ms").flatMap { Int64($0) } ?? 15_000)
        cleaning.next = now + pause
        let compacted = engine.compacted
        guard !compacted.isEmpty else { return }
        tellCleaned(compacted)
        guard value("log.cleaner.enable") != "false" else { return }
        let wall = node.environment.clock.wallTime
        func mostUrgent(by urgency: (Partition) -> Double?) -> Partition? {
            compacted.compactMap { partition in urgency(partition).map { (partition, $0) } }.max {
                ($0.1, $1.0.group) < ($1.1, $0.0.group)
            }?.0
        }
        let means = CompactionBudget(
            keyBytesMax: value("log.cleaner.dedupe.buffer.size").flatMap { Int($0) } ?? 128 << 20,
            freeBytesMin: 2 * node.configuration.limits.journal.freeBytesReserve)
        // One archive at a time, too: each has a table of keys in memory.
        if !compacted.contains(where: \.isCleaningArchive) {
            mostUrgent { $0.archiveCleaningUrgency(at: wall) }?.beginCleaningArchive(at: wall, means)
        }
        guard let partition = mostUrgent(by: { $0.cleaningUrgency(at: wall) }) else { return }
        cleaning.isBusy = true
        partition.clean(at: wall, means) { [weak self, weak partition] in
            guard let self else { return }
            cleaning.isBusy = false
            // The next one soon, unless this one came to nothing. Between them the disk is left to the journal, whose syncs take longer beside a cleaning.
            let end = node.environment.clock.now
            if partition?.cleanings.trouble == nil { cleaning.next = end + min((end - now) * 2, pause) }
            if let partition {
                node.gateway.compaction.note(partition.cleanings.trouble, of: partition.group)
                replication.checkpoint([partition.group], always: true)
            }
            node.environment.cores.wake(core: index)
        }
    }

    /// Tells those who lead how far this node's replicas are.
    private func tellCleaned(_ partitions: [Partition]) {
        var news: [NodeID: [CompactionProgress]] = [:]
        for partition in partitions {
            guard let end = partition.cleanedNews, let leader = partition.leader else { continue }
            news[leader, default: []].append(CompactionProgress(group: partition.group, end: end))
        }
        for (leader, groups) in news.sorted(by: { $0.key < $1.key }) {
            let report = CompactionReport(voter: node.identity.voter, partitions: Array(groups.prefix(CompactionReport.partitionsMax)))
            node.peerClient.notify(leader, of: report)
        }
    }
}

extension CompactionReport {
    /// Partitions in one report. Further partitions are reported when the leader has committed the progress of these.
    static let partitionsMax = 10_000
}
