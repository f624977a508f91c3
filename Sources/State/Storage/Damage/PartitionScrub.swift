import Environment
import RecordLog
import Replication

/// One pass of the scrubber over a replica's manifest, segments and indexes. It also compares the batches with another replica's.
package final class PartitionScrub {
    package enum Outcome {
        case read(bytes: Int64)
        /// Another node has read about this much for a comparison.
        case compared(bytes: Int64)
        /// The manifest is damaged or missing. A checkpoint writes it again.
        case manifestLost
        case finished
    }

    /// Why a segment was skipped; nil if all were read so far. Damage is no failure of the scrubber, and a shortage has its own problem.
    package private(set) var failure: String?

    private let partition: PartitionView
    /// Nil until the manifest is checked.
    private var place: ScrubPlace?
    private let disputes: ReplicaDisputes
    /// The batches that are verified, but not compared yet.
    private var verified: (batches: [BatchChecksum], bytes: Int64) = ([], 0)

    package init(_ partition: Partition, disputes: ReplicaDisputes) {
        self.partition = partition.state.view
        self.disputes = disputes
    }

    /// Verifies the next piece. It runs on the thread that writes checkpoints, and so never sees a file half written.
    /// - Parameter done: called on this core, perhaps at once.
    package func step(bytesMax: Int64, done: @escaping (Outcome) -> Void) {
        guard !partition.isRemoved else { return done(.finished) }
        guard let place else { return checkManifest(done) }
        guard verified.bytes < ChecksumList.bytesMax, let step = partition.log.scrubStep(at: place) else {
            guard verified.bytes > 0 else { return done(.finished) }
            return compare(with: ReplicaChecksums(partition: partition, peers: disputes.peers).others[...], done)
        }
        partition.replica.runOnWorker(on: partition.environment.backgroundLane) { () -> ScrubStep in
            var step = step
            step.run(bytesMax: bytesMax)
            return step
        } done: { [self] step in
            guard !partition.isRemoved else { return done(.finished) }
            self.place = step.place
            // A segment that was compacted meanwhile is verified from its start again.
            let end = verified.batches.last?.offsets.upperBound ?? 0
            verified.batches += step.checksums.drop { $0.offsets.lowerBound < end }
            verified.bytes += step.bytesRead
            if step.hasRemovedIndex { log("the index of a segment was damaged, and will be rebuilt") }
            if let failure = partition.log.finishScrubStep(step) {
                log("the scrubber skips a segment: \(failure)")
                if !failure.isShortage { self.failure = "\(failure)" }
            }
            done(.read(bytes: step.bytesRead))
        }
    }

    /// Compares the verified batches with those of the first node that responds.
    private func compare(with nodes: ArraySlice<NodeID>, _ done: @escaping (Outcome) -> Void) {
        guard let node = nodes.first else {
            verified = ([], 0)
            return done(.compared(bytes: 0))
        }
        let (own, bytes) = verified
        ReplicaChecksums(partition: partition, peers: disputes.peers).fetch(counterpartsOf: own[...], from: node) { [weak self] batches in
            guard let self else { return }
            guard let batches else { return compare(with: nodes.dropFirst(), done) }
            let differences = ReplicaComparison(own: own, others: [(node, batches)], voterCount: 2).differences
            if let first = differences.first, let last = differences.last, !partition.isRemoved {
                disputes.open(first.batch.offsets.lowerBound..<last.batch.offsets.upperBound, in: partition)
            }
            verified = ([], 0)
            done(.compared(bytes: bytes))
        }
    }

    private func checkManifest(_ done: @escaping (Outcome) -> Void) {
        place = partition.log.scrubStart
        guard let check = partition.log.manifestCheck else { return done(.read(bytes: 0)) }
        let tables = partition.tableFile
        let disk = partition.environment.disk
        partition.replica.runOnWorker(on: partition.environment.backgroundLane) { () -> Result<Void, RecordLogError> in
            Result { () throws(RecordLogError) in
                try check()
                try tables?.verify(on: disk)
            }
        } done: { [self] result in
            guard case .failure(let error) = result, !error.isShortage, !partition.isRemoved else { return done(.read(bytes: 0)) }
            log("\(error); the manifest is written again")
            partition.log.noteManifestLost()
            done(.manifestLost)
        }
    }

    private func log(_ message: String) { partition.environment.log(.warning, "\(partition.name): \(message)") }
}
