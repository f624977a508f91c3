import Environment
import RecordLog
import Replication

/// One pass of the scrubber over a replica's manifest, segments and indexes.
package final class PartitionScrub {
    package enum Outcome {
        case read(bytes: Int64)
        /// The manifest is damaged or missing. A checkpoint writes it again.
        case manifestLost
        case finished
    }

    private let partition: PartitionState
    /// Nil until the manifest is checked.
    private var place: ScrubPlace?

    package init(_ partition: Partition) { self.partition = partition.state }

    /// Verifies the next piece. It runs on the thread that writes checkpoints, and so never sees a file half written.
    /// - Parameter done: called on this core, perhaps at once.
    package func step(bytesMax: Int64, done: @escaping (Outcome) -> Void) {
        guard !partition.isRemoved else { return done(.finished) }
        guard let place else { return checkManifest(done) }
        guard let step = partition.log.scrubStep(at: place) else { return done(.finished) }
        partition.replica.offCore(on: partition.environment.backgroundLane) { () -> ScrubStep in
            var step = step
            step.run(bytesMax: bytesMax)
            return step
        } done: { [self] step in
            guard !partition.isRemoved else { return done(.finished) }
            self.place = step.place
            if step.hasRemovedIndex { log("the index of a segment was damaged, and will be rebuilt") }
            if let failure = partition.log.finishScrubStep(step) { log("the scrubber skips a segment: \(failure)") }
            done(.read(bytes: step.bytesRead))
        }
    }

    private func checkManifest(_ done: @escaping (Outcome) -> Void) {
        place = partition.log.scrubStart
        guard let check = partition.log.manifestCheck else { return done(.read(bytes: 0)) }
        partition.replica.offCore(on: partition.environment.backgroundLane) { () -> Result<Void, RecordLogError> in
            Result(catching: check)
        } done: { [self] result in
            guard case .failure(let error) = result, !partition.isRemoved else { return done(.read(bytes: 0)) }
            log("\(error); the manifest is written again")
            partition.log.noteManifestLost()
            done(.manifestLost)
        }
    }

    private func log(_ message: String) { partition.environment.log(.warning, "\(partition.name): \(message)") }
}
