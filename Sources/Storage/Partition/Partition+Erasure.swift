import Environment
public import RecordLog
import Replication

// DeleteRecords can move the log start offset into a segment. So can retention, on a replica whose segments end elsewhere than the leader's.

extension Partition {
    /// nil if the first segment holds no deleted records. A cluster at the first feature level cannot store a rewritten segment.
    public var deletedPrefix: DeletedPrefix? {
        replica.featureLevel >= FeatureLevel.compaction ? log.deletedPrefix(below: logStart) : nil
    }

    /// Rewrites the first segment without its deleted records, on the compaction thread.
    /// - Parameter done: gets the prefix that needs no more work, on this core.
    /// - Returns: false if it cannot begin now. `done` is not called then.
    public func eraseDeletedPrefix(freeBytesMin: Int64, done: @escaping (Result<DeletedPrefix?, RecordLogError>) -> Void) -> Bool {
        guard !replica.isFetchingSnapshot, deletedPrefix != nil, let job = log.beginErasure(below: logStart, freeBytesMin: freeBytesMin)
        else { return false }
        replica.offCore(on: environment.cleaningLane) {
            job.run()
        } done: { [self] result in
            guard !isRemoved else { return done(.success(nil)) }
            let prefix = log.finishErasure(of: job, result)
            done(result.failure.map { .failure($0) } ?? .success(prefix))
        }
        return true
    }
}

extension EmbeddedEngine {
    /// Drops the local copies of archived segments that hold deleted records. A consumer that needs the rest downloads it again.
    public func dropDeletedCopies() {
        cold.dropCopies { group, segment in
            guard let partition = partitions[group] else { return true }
            return !partition.image.archive.has(segment) || segment.baseOffset < partition.logStart
        }
    }
}
