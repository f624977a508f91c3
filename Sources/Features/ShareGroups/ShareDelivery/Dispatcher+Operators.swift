package import Coordination
import Environment
import KafkaProtocol

// Inspection and redrive.
extension Dispatcher {
    /// The figures, and the unfinished records from an offset on.
    /// - Parameter log: the offsets that the log has.
    package func describe(_ state: DeliveryState, log: Range<Int64>, from: Int64, rangesMax: Int, at time: DeliveryTime) -> ShareStateResult
    {
        var result = ShareStateResult()
        guard state.hasStarted else { return result }
        result.startOffset = max(state.startOffset, log.lowerBound)
        result.lag = state.lag(in: log)
        result.acquired = locks.offsetCount
        result.waiting = min(retries.offsetCount, result.lag)
        result.archiving = state.archivingCount
        result.failed = state.failed.offsetCount
        // A key whose queue is empty waits only for a read of the log, so the next parked record is not blocked.
        let unread = keys.firstRefill(from: 0).flatMap { keys.parked.first(from: $0)?.range.lowerBound } ?? .max
        var next = max(from, result.startOffset)
        while next < log.upperBound, result.unfinished.count < rangesMax {
            let stored = state.span(at: next)
            let lock = locks.span(at: next)
            var end = min(stored.end, lock.end, log.upperBound)
            defer { next = end }
            guard let status = stored.value else { continue }
            var records = UnfinishedRecords()
            records.deliveryCount = lock.value?.deliveryCount ?? status.deliveryCount
            if let lock = lock.value {
                records.state = .acquired
                records.memberID = lock.holder.member.text
                records.dueTimestamp = time.milliseconds + (lock.deadline - time.instant).milliseconds
            } else if status.isArchiving {
                records.state = .archiving
            } else if let blocker = keys.blocker(of: next) {
                records.state = .blocked
                records.blockedBy = blocker
                end = next + 1
            } else if keys.parked.contains(next) {
                records.state = next == unread ? .available : .blocked
                end = next == unread ? next + 1 : min(end, keys.parked.span(at: next).end, unread > next ? unread : .max)
            } else {
                let free = ready.span(at: next)
                end = min(end, free.end, keys.parked.span(at: next).end, settling.span(at: next).end)
                if free.value == nil, status.due > time.milliseconds {
                    records.state = .waiting
                    records.dueTimestamp = status.due
                }
            }
            records.firstOffset = next
            records.lastOffset = end - 1
            result.unfinished.append(records)
        }
        return result
    }

    /// Decides which records a redrive makes available again.
    /// - Parameters:
    ///   - keys: those of the records that may be in a stored backlog.
    ///   - room: how many more ranges the state may have.
    ///   - exists: whether the log still has a record.
    package func planRedrive(
        of offsets: [Int64], keys: [KeyedOffset], isForced: Bool, room: Int, _ state: DeliveryState, exists: (Int64) -> Bool
    ) -> (outcomes: [RedriveOutcome], plan: Plan) {
        let stored = Set(keys.filter(state.backlogs.contains).map(\.offset))
        var chosen = OffsetSet()
        let outcomes = offsets.map { offset -> RedriveOutcome in
            guard offset >= state.floor, exists(offset) else { return .expired }
            guard state.hasStarted else { return .notFailed }
            guard state.status(at: offset) == nil, !settling.contains(offset), !chosen.contains(offset) else { return .alreadyUnfinished }
            guard !planner.moving.contains(offset), !stored.contains(offset) else { return .alreadyUnfinished }
            guard isForced || state.failed.contains(offset) else { return .notFailed }
            guard chosen.runCount < room else { return .stateFull }
            chosen.insert(offset..<offset + 1)
            return .redriven
        }
        var plan = Plan()
        plan.changes = chosen.runs.map { RecordChange(offsets: $0.range, status: RecordStatus()) }
        return (outcomes, plan)
    }
}
