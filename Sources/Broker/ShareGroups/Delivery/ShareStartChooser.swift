import ClusterMetadata
import Environment
import Gateway
import KafkaProtocol
import RecordLog
import ShareDelivery
import Storage

/// Logs the start offset of a share group that has none in a partition, by `share.auto.offset.reset`. Confined to the partition's core.
final class ShareStartChooser {
    private unowned let leader: SharePartitionLeader
    private(set) var isChoosing = false

    init(_ leader: SharePartitionLeader) { self.leader = leader }

    func choose() {
        guard !isChoosing else { return }
        isChoosing = true
        let partition = leader.partition
        let end = partition.offsets.upperBound
        switch leader.settings.offsetReset {
        case .earliest: start(at: .success(partition.offsets.lowerBound))
        case .latest: start(at: partition.latestOffset.map(Result.success) ?? .failure(.endUnknown))
        case .byDuration(let milliseconds):
            let since = max(0, leader.reader.runtime.environment.clock.wallTime.milliseconds - milliseconds)
            leader.reader.engine.offset(OffsetQuery(.atOrAfter(timestamp: since)), in: leader.id) { [weak self] found in
                if let self, !leader.isStopped { start(at: found.map { $0.offset < 0 ? end : $0.offset }) }
            }
        }
    }

    private func start(at offset: Result<Int64, StorageError>) {
        do throws(StorageError) {
            if let error = leader.propose(.start(try offset.get()), done: { [weak self] _ in self?.isChoosing = false }) { throw error }
        } catch {
            isChoosing = false
            // A mirror is still copying its backlog.
            if error == .endUnknown { return leader.retrySoon() }
            leader.failWaiters(ShareFailure(ErrorCode(error, to: .shareFetch)))
        }
    }
}
