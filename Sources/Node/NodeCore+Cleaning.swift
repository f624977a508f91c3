import ClusterMetadata
import Coordination
import Environment
import NIOCore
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
        let settings = node.configuration.brokerSettings(in: gateway.metadata)
        let pause = settings[BrokerConfigs.logCleanerBackoff]
        cleaning.next = now + pause
        let compacted = engine.compacted
        guard !compacted.isEmpty else { return }
        tellCleaned(compacted)
        guard settings[BrokerConfigs.logCleanerEnable] else { return }
        let wall = node.environment.clock.wallTime
        func mostUrgent(by urgency: (Partition) -> Double?) -> Partition? {
            compacted.compactMap { partition in urgency(partition).map { (partition, $0) } }.max {
                ($0.1, $1.0.group) < ($1.1, $0.0.group)
            }?.0
        }
        let means = CompactionBudget(
            keyBytesMax: Int(settings[BrokerConfigs.logCleanerDedupeBufferSize]),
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
        var news: [NodeID: [(group: RaftGroupID, end: Int64)]] = [:]
        for partition in partitions {
            guard let end = partition.cleanedNews, let leader = partition.leader else { continue }
            news[leader, default: []].append((partition.group, end))
        }
        for (leader, groups) in news.sorted(by: { $0.key < $1.key }) {
            node.peers.send(PeerFrame(notes: [.request(number: 0, CleaningCoding.encode(groups, by: node.identity.voter))]), to: leader)
        }
    }
}

/// How it is told. Not answered.
enum CleaningCoding {
    /// Partitions in one message. The rest is told when these are agreed upon.
    private static let groupsMax = 10_000

    static func encode(_ groups: [(group: RaftGroupID, end: Int64)], by voter: VoterID) -> ByteBuffer {
        var writer = EntryWriter(capacity: 32 + 16 * min(groups.count, groupsMax))
        writer.int(PeerRequestKind.cleaned.rawValue)
        writer.int(voter.node.rawValue)
        writer.int(voter.directory)
        writer.list(groups.prefix(groupsMax)) {
            $0.int($1.group.rawValue)
            $0.int($1.end)
        }
        return writer.buffer
    }

    static func decode(_ bytes: ByteBuffer) throws(EntryCodingError) -> (voter: VoterID, groups: [(group: RaftGroupID, end: Int64)]) {
        var reader = EntryReader(bytes)
        _ = try reader.int(UInt8.self)
        let voter = VoterID(node: NodeID(try reader.int()), directory: try reader.int())
        return (
            voter,
            try reader.list { (reader: inout EntryReader) throws(EntryCodingError) in (RaftGroupID(try reader.int()), try reader.int()) }
        )
    }
}

extension Node {
    /// Another node tells how far it has compacted its replicas of what is led here.
    func hearCleaned(_ bytes: ByteBuffer, from peer: NodeID) {
        do throws(EntryCodingError) {
            let (voter, groups) = try CleaningCoding.decode(bytes)
            for (group, end) in groups {
                inboxes[gateway.owner(of: group)].post { $0.engine.partition(group)?.noteCleaned(upTo: end, by: voter) }
            }
        } catch {
            environment.log(.warning, "cannot decode the compaction progress report from node \(peer): \(error)")
        }
    }
}
