import ClusterMetadata
package import Coordination
import Environment
import Gateway
package import KafkaProtocol
import KafkaRecords
import NIOCore
package import PeerCalls
import ShareDelivery
import Storage

/// Serves the calls of other nodes about the share groups in the partitions that this node leads.
package struct ShareStateServer {
    package typealias Outcome = Result<ShareStateResult, ErrorCode>

    unowned let host: ShareLeaders

    private static let describedRangesMax: Int32 = 1000
    private static let redrivenMax = 10000

    /// Runs each request on its partition's core.
    package func perform(_ requests: [ShareStateRequest], done: @escaping ([Outcome]) -> Void) {
        let outcomes = Collector(count: requests.count, done)
        for (position, request) in requests.enumerated() {
            host.on(host.localNode.owner(of: request.partition), { $0.operations.perform(request, done: $1) }) {
                outcomes.set(position, $0)
            }
        }
    }

    /// Call it on the partition's core.
    package func appendDeadLetters(_ call: DeadLettersCall, done: @escaping (ErrorCode) -> Void) {
        do throws(RecordsError) {
            // A copy, because the leader writes the offset into the bytes.
            let batch = try RecordBatch(parsing: ByteBuffer(bytes: call.batch.readableBytesView))
            let header = batch.header
            guard batch.hasValidChecksum, header.recordCount - 1 == header.lastOffsetDelta, !header.isControl, !header.isTransactional
            else {
                return done(.corruptMessage)
            }
            let append = AppendBatch(
                bytes: batch.bytes, recordCount: header.recordCount, maxTimestamp: header.maxTimestamp, producerID: header.producerID,
                producerEpoch: header.producerEpoch, baseSequence: header.baseSequence)
            host.engine.append(append, to: call.partition) { result in
                if case .failure(let error) = result { done(ErrorCode(error, to: .produce)) } else { done(.none) }
            }
        } catch {
            done(ErrorCode(error))
        }
    }

    /// A deposed leader would describe old state, or take a deleted state for present.
    private func perform(_ request: ShareStateRequest, done: @escaping (Outcome) -> Void) {
        guard let shares = host.engine.shares(of: request.partition) else { return done(.failure(.notLeaderOrFollower)) }
        shares.confirmLeadership(since: shares.lastEntry) { isLeading in
            guard isLeading, let shares = host.engine.shares(of: request.partition) else { return done(.failure(.notLeaderOrFollower)) }
            let leader = host[Name(request.group), request.partition]
            let lowered = { (offset: Int64) in max(-1, min(offset, shares.latestOffset ?? shares.offsets.upperBound)) }
            // Records that were deleted before the group started must not be reported as lost.
            let clamped = { (offset: Int64) in lowered(offset < 0 ? offset : max(offset, shares.offsets.lowerBound)) }
            switch request.operation {
            case .initialize where leader != nil: done(.success(ShareStateResult()))
            case .initialize(let epoch, let offset): change(.create(startOffset: clamped(offset)), epoch, for: request, in: shares, done)
            // A mirror is about to learn whether its source has that offset.
            case .reset(_, let offset) where shares.latestOffset == nil && offset > shares.offsets.upperBound:
                done(.failure(.notLeaderOrFollower))
            case .reset(let epoch, let offset): change(.reset(startOffset: clamped(offset)), epoch, for: request, in: shares, done)
            case .delete(let epoch): change(.delete, epoch, for: request, in: shares, done)
            case .describe(let offset, let rangesMax):
                guard let leader else { return done(.success(ShareStateResult())) }
                describe(leader, from: offset, rangesMax: Int(min(rangesMax, Self.describedRangesMax)), done)
            case .redrive(let offsets, let isDryRun, let isForced):
                guard let leader else { return done(.failure(.groupIdNotFound)) }
                guard offsets.count <= Self.redrivenMax else { return done(.failure(.invalidRequest)) }
                redrive(offsets, in: leader, isDryRun: isDryRun, isForced: isForced, done)
            case .restore(let deliveries): restore(deliveries, for: request, in: shares, done)
            }
        }
    }

    /// Only while a restore holds the topic back, so that no member has any of its records.
    private func restore(
        _ bytes: ByteBuffer, for request: ShareStateRequest, in shares: PartitionShares, _ done: @escaping (Outcome) -> Void
    ) {
        let group = Name(request.group)
        let metadata = host.cluster.metadata
        guard PendingRestore(in: metadata)?.holds(metadata.topics[shares.topic]) == true, let state = shares.table[group], state.hasStarted,
            let action = SavedDeliveries.action(restoring: bytes, in: shares.offsets)
        else { return done(.failure(.invalidRequest)) }
        do throws(StorageError) {
            try shares.propose(DeliveryCommand(group: group, epoch: state.epoch, action: action)) { isCommitted in
                guard isCommitted else { return done(.failure(.notLeaderOrFollower)) }
                host.restartLeader(of: group, in: request.partition)
                done(.success(ShareStateResult()))
            }
        } catch {
            done(.failure(.notLeaderOrFollower))
        }
    }

    private func change(
        _ action: DeliveryCommand.Action, _ epoch: Int64, for request: ShareStateRequest, in shares: PartitionShares,
        _ done: @escaping (Outcome) -> Void
    ) {
        let group = Name(request.group)
        let isAtLimit = shares.table.count >= host.partitionGroupsMax
        if action != .delete, shares.table[group] == nil, isAtLimit || !host.budget.admitsGroup(beside: shares.table.count) {
            let limit = isAtLimit ? "limits.shares.partition-groups-max" : ShareBudget.setting
            host.rejections.note(
                "a share group", of: request.group, limit: limit,
                reason: "\(limit) allows no further share group in partition \(shares.topic)-\(shares.index)", in: host.runtime.environment)
            return done(.failure(.groupMaxSizeReached))
        }
        do throws(StorageError) {
            try shares.propose(DeliveryCommand(group: group, epoch: epoch, action: action)) { isCommitted in
                guard isCommitted else { return done(.failure(.notLeaderOrFollower)) }
                host.reconcile(group, in: request.partition)
                let isFenced = host[group, request.partition]?.epoch ?? epoch > epoch
                done(isFenced ? .failure(.fencedStateEpoch) : .success(ShareStateResult()))
            }
        } catch {
            done(.failure(.notLeaderOrFollower))
        }
    }

    private func describe(_ leader: SharePartitionLeader, from offset: Int64, rangesMax: Int, _ done: @escaping (Outcome) -> Void) {
        let (figures, oldest) = leader.describe(from: offset, rangesMax: rangesMax, maySearch: true)
        let respond = { (timestamp: Int64?) in
            var result = figures
            result.oldestTimestamp = timestamp ?? -1
            done(.success(result))
        }
        if case .known = oldest {
            respond(oldest.timestamp())
        } else {
            host.runtime.runOnLane(work: { _ in oldest.timestamp() }, done: respond)
        }
    }

    private func redrive(
        _ offsets: [Int64], in leader: SharePartitionLeader, isDryRun: Bool, isForced: Bool, _ done: @escaping (Outcome) -> Void
    ) {
        let state = leader.state
        let unlisted = Set(offsets).filter { leader.partition.offsets.contains($0) && state.mayBeStored($0) }.sorted()
        leader.reader.findKeys(at: unlisted[...]) { [weak leader] found in
            guard let leader, !leader.isStopped, case .success(let keys) = found else { return done(.failure(.notLeaderOrFollower)) }
            redrive(offsets, keys: keys, in: leader, isDryRun: isDryRun, isForced: isForced, done)
        }
    }

    private func redrive(
        _ offsets: [Int64], keys: [KeyedOffset], in leader: SharePartitionLeader, isDryRun: Bool, isForced: Bool,
        _ done: @escaping (Outcome) -> Void
    ) {
        let doubtful = leader.partition.mayHaveGaps ? Set(offsets).filter { leader.partition.offsets.contains($0) }.sorted() : []
        leader.reader.findRecords(at: doubtful, bytesMax: nil) { [weak leader] found in
            guard let leader, !leader.isStopped, case .success(let records) = found else { return done(.failure(.notLeaderOrFollower)) }
            let compacted = Set(zip(doubtful, records).filter { $1 == nil }.map(\.0))
            let log = leader.partition.offsets
            let room = leader.hasRoom() ? host.limits.unfinishedRangesMax - leader.state.rangeCount : 0
            let (outcomes, plan) = leader.dispatcher.planRedrive(of: offsets, keys: keys, isForced: isForced, room: room, leader.state) {
                log.contains($0) && !compacted.contains($0)
            }
            var result = ShareStateResult()
            result.redriven = outcomes
            guard !isDryRun else { return done(.success(result)) }
            leader.execute(plan) { done($0 == nil ? .success(result) : .failure(.notLeaderOrFollower)) }
        }
    }
}
