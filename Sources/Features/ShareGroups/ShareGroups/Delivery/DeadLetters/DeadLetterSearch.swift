import Environment
import Gateway
package import KafkaProtocol
import KafkaRecords
package import PeerCalls
import Storage

/// Finds out whether a partition that this node leads has a batch of dead letters. Confined to the partition's core.
package struct DeadLetterSearch {
    unowned let host: ShareLeaders

    /// Reads at most one part of the log, and only if the partition may have evicted the batch's producer.
    package func perform(_ call: DeadLetterSearchCall, done: @escaping (Result<DeadLetterFinding, ErrorCode>) -> Void) {
        guard let shares = host.engine.shares(of: call.partition) else { return done(.failure(.notLeaderOrFollower)) }
        // Each epoch has one batch.
        if let known = shares.producers[call.producerID] {
            return done(.success(DeadLetterFinding(isWritten: known.epoch == call.producerEpoch, next: nil)))
        }
        // These producers never expire, and an eviction leaves most of them.
        let mayHaveEvicted = shares.producers.count >= host.localNode.limits.recordLog.producersAssured / 2
        let log = shares.offsets
        let start = max(call.start, log.lowerBound)
        guard mayHaveEvicted, start < log.upperBound else { return done(.success(DeadLetterFinding(isWritten: false, next: nil))) }
        read(from: start, for: call, done: done)
    }

    private func read(from start: Int64, for call: DeadLetterSearchCall, done: @escaping (Result<DeadLetterFinding, ErrorCode>) -> Void) {
        ShareLogReader(partition: call.partition, engine: host.engine, runtime: host.runtime).readHeaders(from: start) { result in
            switch result {
            // If the batch was among those, nobody can read it.
            case .failure(.recordsLost(let lost)):
                done(.success(DeadLetterFinding(isWritten: false, next: max(lost.upperBound, start + 1))))
            case .failure(let error): done(.failure(ErrorCode(error, to: .shareFetch)))
            case .success(let (headers, end)):
                let isWritten = headers.contains { $0.producerID == call.producerID && $0.producerEpoch == call.producerEpoch }
                done(.success(DeadLetterFinding(isWritten: isWritten, next: isWritten ? nil : end)))
            }
        }
    }
}
