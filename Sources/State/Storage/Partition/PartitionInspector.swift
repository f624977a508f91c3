package import Environment
package import KafkaProtocol
package import NIOCore
package import RecordLog

/// Exposes a replica's state and records to the simulator's checks and to tests, whatever the replica's role.
package struct PartitionInspector {
    let partition: PartitionView

    /// All replicated state except the records. Two replicas that have applied the same entries return the same bytes.
    /// nil while a page cannot be read. Blocks.
    package var replicatedState: ByteBuffer? {
        guard case .success(let image) = Result(catching: partition.image.withPagesInMemory) else { return nil }
        // Without the coordinator epochs: a replica that restarted below their feature level has lost some.
        var buffer = image.encoded(at: FeatureLevel.coordinatorEpochs.previous)
        // Not the local start: a follower with a full disk moves that by itself.
        buffer.writeInteger(partition.logStart)
        buffer.writeInteger(partition.log.endOffset)
        for entry in partition.log.epochs.entries {
            buffer.writeInteger(entry.epoch)
            buffer.writeInteger(entry.startOffset)
        }
        return buffer
    }

    /// The first offset on this node's own disk.
    package var localStart: Int64 { partition.log.startOffset }

    /// Whether the replica was opened from a checkpoint with page files, and has not written one since.
    package var isOpenedFromPages: Bool { partition.log.hasPageFiles && partition.log.checkpointed == .none }

    /// The bytes that wait in memory for their write.
    package var delayedByteCount: Int { DelayedWrites(partition.log).byteCount }

    /// The memory of the tail cache, and its limit.
    package var tailBytes: (used: Int, max: Int) { (partition.log.tailByteCount, partition.log.configuration.limits.tailBytesMax) }

    /// See ``AdmissionRules/isToBeRestored``.
    package var isToBeRestored: Bool { partition.isToBeRestored }

    package func checkInvariants(_ audit: inout InvariantAudit) { LogInvariants.check(partition.log, &audit) }

    /// Reads all segments and verifies their checksums. Blocks.
    package func verifySegments() throws(RecordLogError) { _ = try partition.log.verify() }

    /// Whole committed batches of the local log, from `offset`. Blocks.
    package func localRecords(from offset: Int64, bytesMax: Int) throws(StorageError) -> RecordData {
        guard offset < partition.highWatermark else { return .empty }
        do throws(RecordLogError) {
            return try partition.log.read(from: offset, upTo: partition.highWatermark, maxBytes: bytesMax, minOneBatch: true).records()
        } catch {
            throw StorageError(error)
        }
    }
}
