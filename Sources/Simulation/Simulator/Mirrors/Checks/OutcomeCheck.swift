import ClusterHealth
import ClusterMetadata
import Environment
import KafkaMessages
import KafkaProtocol
import KafkaRecords
import NIOCore
import Storage

/// The checks of clusters whose applications have stopped.
struct OutcomeCheck {
    private let pair: ClusterPair

    init(_ pair: ClusterPair) { self.pair = pair }

    /// Checks that a cluster has and serves what was acknowledged in either cluster.
    /// - Returns: whether a forced promotion has torn a transaction.
    @discardableResult
    func checkRecords(_ partitions: [PairedPartition], in cluster: LinkedCluster) throws(SimulationFailure) -> Bool {
        var visible: Set<String> = []
        for partition in partitions {
            let log = cluster.log(partition)
            let isCompacted = partition == MirrorTopics.table
            try pair.wait(for: "the end of a transaction in \(partition) on the \(cluster)") { log.openTransactions.isEmpty }
            let other = pair.other(than: cluster).log(partition)
            try pair.history.checkRecords(of: partition, in: log) {
                log.mayLack($0, isCompacted: isCompacted) || isCompacted && other.mayLack($0, isCompacted: true)
            }
            let served = try readCommitted(partition, in: cluster)
            let expected = log.committedRecords
            let got = Set(served)
            let missing = expected.first { !got.contains($0) && !log.mayLack($0, isCompacted: isCompacted) }
            if let wrong = missing?.offset ?? got.subtracting(expected).map(\.offset).min() {
                let verb = missing == nil ? "gets" : "misses"
                throw SimulationFailure(.safety, "a read_committed consumer of \(partition) on the \(cluster) \(verb) offset \(wrong)")
            }
            visible.formUnion(served.map(\.label))
            try compareReplicas(of: partition, in: cluster, with: log)
        }
        return try pair.history.checkTransactions(visible: visible)
    }

    /// Checks that every replica of a mirror comes to hold what the other cluster's replicas hold.
    func checkMirror(_ partitions: [PairedPartition], in mirror: LinkedCluster) throws(SimulationFailure) {
        let origin = pair.other(than: mirror)
        for partition in partitions {
            try pair.wait(while: {
                let ranges = [origin, mirror].map { $0.replicas(of: partition).map { [$0.logStart, $0.highWatermark] } }
                let isEqual = Set(ranges.joined()).count == 1 && !ranges.contains { $0.isEmpty }
                return isEqual ? nil : "\(partition) has the offsets \(ranges[0]) on the \(origin), and \(ranges[1]) on the \(mirror)"
            })
            guard let replica = origin.replicas(of: partition).first else { continue }
            let original = BatchHistory(try LoggedBatch.read(replica))
            original.start = replica.logStart
            try compareReplicas(of: partition, in: mirror, with: original)
        }
    }

    private func compareReplicas(of partition: PairedPartition, in cluster: LinkedCluster, with log: BatchHistory) throws(SimulationFailure)
    {
        try pair.wait(for: "the replicas of \(partition) on the \(cluster)") {
            let replicas = cluster.replicas(of: partition)
            return replicas.count == min(3, cluster.world.nodes.count)
                && replicas.allSatisfy { $0.highWatermark >= log.end && $0.logStart >= log.start }
        }
        func bytes(_ history: BatchHistory) -> [ByteBuffer] {
            history.batches.filter { $0.header.recordCount > 0 && (log.start..<log.end).contains($0.header.lastOffset) }.map(\.bytes)
        }
        // Each replica compacts on its own, so only the latest record of each key must be the same.
        func table(_ history: BatchHistory) -> [ByteBuffer?: Record] {
            Dictionary(history.committedRecords.map { ($0.key, $0) }) { $1 }.filter { $0.value.value != nil }
        }
        for replica in cluster.replicas(of: partition) {
            let stored = BatchHistory(try LoggedBatch.read(replica))
            guard partition == MirrorTopics.table ? table(stored) == table(log) : bytes(stored) == bytes(log) else {
                throw SimulationFailure(.safety, "a replica of \(partition) on the \(cluster) has the wrong records")
            }
        }
    }

    /// Reads to the end as a client does, with the last stable offset and the list of aborted transactions.
    private func readCommitted(_ partition: PairedPartition, in cluster: LinkedCluster) throws(SimulationFailure) -> [Record] {
        let log = cluster.log(partition)
        let client = RoamingClient("auditor", in: cluster, pair)
        defer { client.close() }
        var offset = log.start
        var records: [Record] = []
        try pair.wait(every: .milliseconds(5)) { () throws(SimulationFailure) in
            guard offset < log.end else { return nil }
            let data = try client.result { client.fetch(partition, from: offset, isCommitted: true, done: $0) }
            var upcoming = data?.abortedTransactions ?? []
            var aborting = Set<Int64>()
            for batch in try LoggedBatch.all(in: data?.records?.buffer ?? ByteBuffer()) {
                let header = batch.header
                aborting.formUnion(upcoming.filter { $0.firstOffset <= header.lastOffset }.map(\.producerId))
                upcoming.removeAll { $0.firstOffset <= header.lastOffset }
                if batch.commits == false { aborting.remove(header.producerID) }
                if !header.isTransactional || !aborting.contains(header.producerID) { records += batch.records }
                offset = header.nextOffset
            }
            return "a read_committed consumer of \(partition) on the \(cluster) hangs at offset \(offset) of \(log.end)"
        }
        return records
    }

    /// Clients ignore metadata with an epoch below one that they have seen. A node may lag, so this waits for a current response.
    func checkEpochs(_ partitions: [PairedPartition], in cluster: LinkedCluster) throws(SimulationFailure) {
        let client = RoamingClient("auditor", in: cluster, pair)
        defer { client.close() }
        for partition in partitions {
            var floor = max(cluster.advertisedEpochs[partition] ?? 0, cluster.log(partition).batches.last?.header.partitionLeaderEpoch ?? 0)
            if cluster.phase(of: partition.topic) == .copying {
                floor = max(floor, pair.other(than: cluster).advertisedEpochs[partition] ?? 0)
            }
            try pair.wait { () throws(SimulationFailure) in
                let epoch = try client.result { client.findLeader(of: partition, done: $0) }?.epoch ?? -1
                if epoch >= floor { return nil }
                client.forgetLeader(of: partition)
                return "the \(cluster) advertises epoch \(epoch) for \(partition), but clients have seen \(floor)"
            }
        }
    }

    /// Checks that a cluster has saved these records to a file before it discarded them.
    func checkSaved(_ records: [Record], of partition: PairedPartition, in cluster: LinkedCluster) throws(SimulationFailure) {
        let places = cluster.metadata.topics[partition.topic].flatMap { cluster.metadata.mirrors[$0.id] }?.savedRecords ?? []
        var missing = Set(records)
        for words in places.map({ $0.split(separator: " ") }) {
            guard let path = words.first(where: { $0.hasSuffix(".log") }), let node = words.last.flatMap({ Int($0) }) else { continue }
            do {
                let bytes = try cluster.world.nodes[node - 1].disk.contents(String(path), max: 1 << 20) ?? []
                missing.subtract(try LoggedBatch.all(in: ByteBuffer(bytes: bytes)).flatMap(\.records))
            } catch {
                throw SimulationFailure(.safety, "\(path) on node \(node) of the \(cluster) cannot be read: \(error)")
            }
        }
        guard let offset = missing.map(\.offset).min() else { return }
        throw SimulationFailure(.safety, "the \(cluster) has discarded offset \(offset) of \(partition) without saving it: \(places)")
    }

    /// Waits until a node's health verdict has a problem of the mirror that mentions `subject`.
    func expectProblem(about subject: String, in cluster: LinkedCluster) throws(SimulationFailure) {
        try pair.wait(every: .milliseconds(200)) {
            let isShown = cluster.problems.contains { Self.isOfMirror($0) && $0.text.contains(subject) && !$0.remedy.isEmpty }
            return isShown ? nil : "the health of the \(cluster) says nothing about \(subject)"
        }
    }

    func expectNoProblem(in cluster: LinkedCluster) throws(SimulationFailure) {
        try pair.wait(every: .milliseconds(200)) {
            cluster.problems.first(where: Self.isOfMirror).map { "the health of the \(cluster) still says: \($0.text)" }
        }
    }

    private static func isOfMirror(_ problem: HealthProblem) -> Bool { problem.kind.rawValue.hasPrefix("mirror") }
}
