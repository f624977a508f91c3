import KafkaRecords

/// What the clusters have promised to the producers, and the check of a final log against it.
final class ApplicationHistory {
    final class Transaction {
        /// Nil while a commit has no response.
        var isCommitted: Bool? = false
        var labels: [String] = []
    }

    private var acknowledged: [PairedPartition: [Record]] = [:]
    private(set) var batchCount = 0
    var transactions: [Transaction] = []
    private var producerIDs: [Int64: String] = [:]
    /// The source's records past the fork, where a forced promotion has ended the copy. They may be lost.
    private var endangered: Set<Record> = []
    /// The labels of the records whose transaction was open at the fork.
    private(set) var interrupted: Set<String> = []

    func acknowledge(_ records: [Record], in partition: PairedPartition, at offset: Int64) {
        batchCount += 1
        for (delta, var record) in records.enumerated() {
            record.offset = offset + Int64(delta)
            acknowledged[partition, default: []].append(record)
        }
    }

    func issued(producerID: Int64, to owner: String) throws(SimulationFailure) {
        if let other = producerIDs.updateValue(owner, forKey: producerID), other != owner {
            throw SimulationFailure(.safety, "producer id \(producerID) was issued to \(other) and to \(owner)")
        }
    }

    /// - Returns: the number of offsets that the copy lacks.
    func fork(_ partition: PairedPartition, at offset: Int64, from original: BatchHistory) -> Int64 {
        endangered.formUnion(original.records.filter { $0.offset >= offset })
        let shared = BatchHistory(original.batches.filter { $0.header.baseOffset < offset })
        let open = Set(shared.openTransactions.values.joined())
        interrupted.formUnion(shared.records.filter { open.contains($0.offset) }.map(\.label))
        return original.end - offset
    }

    /// Every acknowledged record must be at its offset, and no record may be there twice.
    /// - Parameter mayLack: whether retention or compaction explains that a record is missing.
    func checkRecords(of partition: PairedPartition, in log: BatchHistory, mayLack: (Record) -> Bool) throws(SimulationFailure) {
        var found: [String: Record] = [:]
        for record in log.records {
            guard let first = found.updateValue(record, forKey: record.label) else { continue }
            throw SimulationFailure(.safety, "\(partition) has \(record.label) twice, at offsets \(first.offset) and \(record.offset)")
        }
        for record in acknowledged[partition] ?? [] where found[record.label] != record && !endangered.contains(record) {
            if found[record.label] == nil, mayLack(record) { continue }
            let fate = found[record.label].map { $0.offset == record.offset ? "has changed" : "is at offset \($0.offset)" } ?? "is lost"
            throw SimulationFailure(.safety, "\(partition): \(record.label) was acknowledged at offset \(record.offset), and \(fate)")
        }
    }

    /// - Parameter visible: the labels of the records that a `read_committed` consumer gets.
    /// - Returns: whether a forced promotion has aborted one part of a transaction whose other part is committed.
    func checkTransactions(visible: Set<String>) throws(SimulationFailure) -> Bool {
        let excused = interrupted.union(endangered.map(\.label))
        var hasTorn = false
        for transaction in transactions {
            let shown = transaction.labels.filter(visible.contains)
            let hidden = transaction.labels.filter { !visible.contains($0) }
            if let label = shown.first(where: { transaction.isCommitted == false || interrupted.contains($0) }) {
                throw SimulationFailure(.safety, "\(label) is visible, although its transaction was aborted")
            }
            if transaction.isCommitted ?? !shown.isEmpty, let label = hidden.first(where: { !excused.contains($0) }) {
                throw SimulationFailure(.safety, "\(label) is not visible, although its transaction was committed")
            }
            if !shown.isEmpty, hidden.contains(where: interrupted.contains) { hasTorn = true }
        }
        return hasTorn
    }
}

/// Where the members of one group consume, and what they have committed in either cluster.
final class MovingGroupHistory {
    let name: String
    private var consuming: [String: String] = [:]
    private(set) var committed: [PairedPartition: (offset: Int64, cluster: String)] = [:]
    /// A commit without a response may take effect at any later time.
    private var uncertain: [PairedPartition: Set<Int64>] = [:]

    init(_ name: String) { self.name = name }

    func began(_ member: String, in cluster: String) throws(SimulationFailure) {
        consuming[member] = cluster
        if let other = consuming.filter({ $0.value != cluster }).keys.min() {
            throw SimulationFailure(.safety, "group \(name) runs on both sides: \(member) on the \(cluster), and \(other)")
        }
    }

    func ended(_ member: String) { consuming[member] = nil }

    func commit(_ offset: Int64, of partition: PairedPartition, in cluster: String, isAcknowledged: Bool) {
        if isAcknowledged { committed[partition] = (offset, cluster) } else { uncertain[partition, default: []].insert(offset) }
    }

    /// A forced promotion loses the latest commits.
    func loseCommits() { committed = [:] }

    /// - Parameters:
    ///   - floor: what was committed when the request was sent.
    ///   - end: the end of the partition in the cluster that has responded.
    func checkFetched(_ offset: Int64, of partition: PairedPartition, floor: Int64?, end: Int64) throws(SimulationFailure) {
        let start = "group \(name) resumes \(partition) at offset \(offset)"
        guard offset <= end else { throw SimulationFailure(.safety, "\(start), past the end at \(end)") }
        guard let floor, offset < floor, uncertain[partition]?.contains(offset) != true else { return }
        throw SimulationFailure(.safety, "\(start), although it has committed \(floor)")
    }
}
