import Environment
import KafkaRecords
import NIOCore
import Storage

/// What committed transactions have written to a compacted partition. A `read_committed` consumer must find exactly this on every replica.
final class KeyedState {
    let group: RaftGroupID
    private var values: [String: String] = [:]
    /// Every value is written only once.
    private var committed: Set<String> = []

    init(group: RaftGroupID) { self.group = group }

    func commit(_ changes: [KeyedBatch.Change]) {
        for change in changes { values[change.key] = change.value }
        committed.formUnion(changes.compactMap(\.value))
    }

    func verify(_ world: SimulatedWorld) throws(SimulationFailure) {
        try world.awaitReplicas(of: [group], "has a replica that lags, or a transaction that never ends") { replica in
            replica.lastStableOffset == world.replicas(of: group).map(\.highWatermark).max()
        }
        for node in world.nodes {
            func failure(_ what: String) -> SimulationFailure {
                SimulationFailure(.safety, "group \(group): a read_committed consumer of node \(node.index) gets \(what)")
            }
            var found: [String: String] = [:]
            for record in try records(on: node, world) {
                let value = record.value.map { String(buffer: $0) }
                if let value, !committed.contains(value) { throw failure("\(value), which was aborted") }
                found[record.key.map { String(buffer: $0) } ?? ""] = value
            }
            for key in Set(found.keys).union(values.keys).sorted() where found[key] != values[key] {
                throw failure("\(found[key] ?? "no value") for the key \(key), not \(values[key] ?? "none")")
            }
        }
    }

    private func records(on node: SimulatedNode, _ world: SimulatedWorld) throws(SimulationFailure) -> [Record] {
        let end = world.queue.now + 30_000_000_000
        while world.queue.now < end {
            if let records = try readOnce(on: node, world) { return records }
            try world.run(until: world.queue.now + 200_000_000)
        }
        throw SimulationFailure(.liveness, "group \(group): node \(node.index) serves no committed records")
    }

    /// - Returns: nil if a read failed, or if a compaction ran meanwhile and may have removed a tombstone after its key was read.
    private func readOnce(on node: SimulatedNode, _ world: SimulatedWorld) throws(SimulationFailure) -> [Record]? {
        guard let alive = node.alive, let core = alive.cores.firstIndex(where: { $0.engine.partition(group) != nil }),
            let partition = alive.cores[core].engine.partition(group)
        else { return nil }
        let cleanings = partition.compactor.tally
        var position = partition.logStart
        var records: [Record] = []
        while true {
            var request = ReadRequest(offset: position, bytesMax: 1 << 20, atLeastOneBatch: true)
            request.committedOnly = true
            request.mayFollow = true
            var result: Result<ReadOutcome, StorageError>?
            alive.cores[core].engine.read(request, from: group) { result = $0.flatMap(\.inMemory) }
            alive.environment.cores.wake(core: core)
            let end = world.queue.now + 5_000_000_000
            while result == nil, world.queue.now < end { try world.run(until: world.queue.now + 1_000_000) }
            guard case .success(let outcome) = result, partition.compactor.tally == cleanings else { return nil }
            let before = position
            records += try CommittedReader.committed(in: outcome, of: group, from: &position)
            if position == before { return records }
        }
    }
}
