package import Environment
package import KafkaProtocol
import NIOCore

/// Hands the records of one partition to the members of one share group, while this node leads the partition.
///
/// Each method gets the committed state. The host proposes the changes that the dispatcher plans, and reports them with
/// ``committed(_:_:at:)``.
package struct Dispatcher {
    struct Lock: Hashable {
        var holder: LockHolder
        var deadline: Instant
        var deliveryCount: Int16
        /// The record was alone in its fetch, because it may fail. The delivery limit can be lowered while others are locked.
        var isAlone: Bool
    }

    /// The effects of valid acknowledgements. None takes place before ``confirm(_:_:at:)``.
    package struct Plan {
        package internal(set) var changes: [RecordChange] = []
        var held: [(offsets: Range<Int64>, lock: Lock, kind: RecordAcknowledgement.Kind)] = []
    }

    package private(set) var rules: DeliveryRules
    package internal(set) var tally = DeliveryTally()
    /// Changes that no client waits for. The host removes those that it has proposed.
    package var unproposed: [RecordChange] = []

    /// Can be acquired now. Without order per key, this includes the offsets that have yet to be produced.
    private(set) var ready = OffsetSet()
    private(set) var locks = RangeMap<Lock>()
    /// The number of locked records of each session that has any.
    private(set) var lockCounts: [UInt64: Int64] = [:]
    var paces = WorkerPaces()
    /// Have a change that is not committed yet.
    var settling = OffsetSet()
    private(set) var retries = RetryQueue()
    /// Empty without order per key.
    private(set) var keys: KeyOrder
    private(set) var planner = BacklogPlanner()
    /// Where the stored backlogs begin that remain after order per key was turned off.
    private(set) var firstLeftoverBacklog: Int64?
    /// Would be ready, but wait for a member that is being isolated for their last delivery.
    private(set) var reserved = OffsetSet()
    /// No lock needs to be expired before this.
    private var nextExpiry: Instant?
    var random: SeededRandom

    /// Expiry visits all locks, so it runs no more often than this.
    private static let expiryInterval: Duration = .milliseconds(20)
    /// Limits the work of one call when many retries are due at once.
    private static let retriesPerCall = 10000

    /// - Parameter keyedMax: the host reads no further keys while this many records are queued by key.
    package init(_ state: DeliveryState, rules: DeliveryRules, keyedMax: Int, random: SeededRandom, at time: DeliveryTime) {
        self.rules = rules
        self.random = random
        keys = KeyOrder(recordsMax: keyedMax)
        rebuild(state, at: time)
    }

    /// When ``advance(logStart:at:)`` next has work.
    package var nextDeadline: Instant? { Instant.earliest(locks.isEmpty ? nil : nextExpiry, retries.nextDue) }
    package var isMovingBacklogs: Bool { planner.uncommittedCount > 0 }
    package var keyedCount: Int { keys.count }
    package var firstUnkeyed: Int64? { keys.firstUnkeyed }
    package var busiestKeyOffset: Int64? { keys.busiestKeyOffset }

    /// No record from here on is delivered yet. One whose key is unknown may block any later record, and if it is locked, any at all.
    package var deliverableEnd: Int64 { firstUnkeyed.map { locks.first(from: $0) == nil ? $0 : 0 } ?? .max }

    package var byteCount: Int {
        ready.byteCount + locks.byteCount + settling.byteCount + retries.byteCount + keys.byteCount + paces.byteCount + planner.byteCount
    }

    /// How many more records a member may lock.
    package func freeLocks(for holder: LockHolder) -> Int64 {
        let own: Int64 = lockCounts[holder.session] ?? 0
        return max(0, Int64(rules.locksMax) - locks.offsetCount, Int64(rules.guaranteedLocks) - own)
    }

    package func firstReady(from offset: Int64 = 0) -> Int64? { ready.first(from: offset)?.range.lowerBound }

    /// The first record that is ready, or may be once its key is read.
    package var nextToDeliver: Int64? {
        [firstReady(), firstUnkeyed, keys.firstRefill(from: 0), firstLeftoverBacklog].compactMap { $0 }.min()
    }

    package mutating func configure(_ new: DeliveryRules, _ state: DeliveryState, at time: DeliveryTime) {
        let old = rules
        rules = new
        // The keys of aborted records are read only under read_uncommitted.
        if old.ordersByKey != new.ordersByKey || new.ordersByKey && old.readsCommitted != new.readsCommitted {
            rebuild(state, at: time)
        } else if (old.backoff, old.backoffMax) != (new.backoff, new.backoffMax) {
            reschedule(without: OffsetSet(), state, at: time)
        }
    }

    // MARK: - Which records are ready

    private mutating func rebuild(_ state: DeliveryState, at time: DeliveryTime) {
        ready = OffsetSet()
        retries = RetryQueue()
        keys = KeyOrder(recordsMax: keys.recordsMax)
        guard state.hasStarted else { return }
        planner.restart()
        if rules.ordersByKey { keys.add(state.backlogs) }
        firstLeftoverBacklog = rules.ordersByKey ? nil : state.backlogs.firstStart()
        let isNew = locks.isEmpty && settling.isEmpty && reserved.isEmpty && !isMovingBacklogs
        for run in state.unfinished.runs {
            if rules.ordersByKey {
                keys.addUnkeyed(run.range)
            } else if isNew {
                schedule(run.range, run.value, at: time)
            } else {
                offer(run.range, state, at: time)
            }
        }
        if rules.ordersByKey { keys.addUnkeyed(state.end..<Int64.max) } else { offer(state.end..<Int64.max, state, at: time) }
    }

    /// Schedules those of the records that are unfinished and not in use. Their keys must not be blocked.
    private mutating func offer(_ offsets: Range<Int64>, _ state: DeliveryState, at time: DeliveryTime) {
        var next = offsets.lowerBound
        while next < offsets.upperBound {
            let stored = state.span(at: next)
            let lock = locks.span(at: next)
            let change = settling.span(at: next)
            let move = planner.moving.span(at: next)
            let reservation = reserved.span(at: next)
            let end = min(min(stored.end, lock.end, change.end), min(move.end, reservation.end, offsets.upperBound))
            let isFree = lock.value == nil && change.value == nil && move.value == nil && reservation.value == nil
            if let status = stored.value, isFree { schedule(next..<end, status, at: time) }
            next = end
        }
    }

    private mutating func schedule(_ offsets: Range<Int64>, _ status: RecordStatus, at time: DeliveryTime) {
        guard !status.isArchiving else { return }
        guard status.due > time.milliseconds else { return ready.insert(offsets) }
        // The cap applies a lowered setting, and limits the harm of a clock that was wrong.
        let wait = min(status.due - time.milliseconds, rules.wait(afterDelivery: status.deliveryCount, jitter: 1))
        retries.add(offsets, due: time.instant + .milliseconds(wait))
    }

    private mutating func reschedule(without blocked: OffsetSet, _ state: DeliveryState, at time: DeliveryTime) {
        var waiting = retries.offsets
        for run in blocked.runs { waiting.remove(run.range) }
        retries = RetryQueue()
        for run in waiting.runs { offer(run.range, state, at: time) }
    }

    /// Handles records that have left their lock, or whose change is committed.
    mutating func reconsider(_ offsets: Range<Int64>, _ state: DeliveryState, at time: DeliveryTime) {
        guard rules.ordersByKey else { return offer(offsets, state, at: time) }
        // A gap that compaction has left can span billions of offsets, of which few have keys.
        if offsets.length > max(keys.count, 4096), case (nil, let end) = state.span(at: offsets.lowerBound), end >= offsets.upperBound {
            keys.forget(offsets)
            for offset in keys.offsets(below: offsets.upperBound) where offsets.contains(offset) { unblock(after: offset, state, at: time) }
            return
        }
        for offset in offsets {
            let freed = state.status(at: offset) == nil ? keys.finish(offset) : keys.release(offset)
            if let freed { offer(freed..<freed + 1, state, at: time) }
        }
    }

    private mutating func unblock(after offset: Int64, _ state: DeliveryState, at time: DeliveryTime) {
        if let next = keys.finish(offset) { offer(next..<next + 1, state, at: time) }
    }

    /// Call it with the keys of the window that ``KeyRead`` has asked for.
    /// - Parameter records: all records in `offsets` that have keys, in order.
    package mutating func learnKeys(_ records: [KeyedOffset], in offsets: Range<Int64>, _ state: DeliveryState, at time: DeliveryTime) {
        guard !isMovingBacklogs else { return }
        let backlogs = state.backlogs
        let isStored = { (record: KeyedOffset) in
            offsets.contains(record.offset) && backlogs.contains(record) && state.status(at: record.offset) == nil
        }
        guard rules.ordersByKey else { return planner.takeOut(records.filter(isStored), in: offsets, backlogs) { _ in .max } }

        let isRefill = !backlogs.isEmpty && keys.firstRefill(from: offsets.lowerBound) ?? .max < offsets.upperBound
        let stored = isRefill ? records.filter { offsets.contains(keys.backlog(of: $0.key)?.lowerBound ?? -1) && isStored($0) } : []
        for record in stored { keys.park(record.offset) }
        queueByKey(records, in: offsets, state, at: time)
        for record in stored { keys.forget(record.offset..<record.offset + 1) }
        if isRefill { planner.takeOut(stored, in: offsets, backlogs) { [keys] in keys.backlog(of: $0)?.lowerBound ?? .max } }

        let isFragmented = keys.parked.runCount >= rules.parkedRangesMax
        guard isFragmented || !backlogs.isEmpty else { return }
        let starts = { [keys] (key: UInt64) in keys.backlog(of: key)?.lowerBound ?? .max }
        planner.store(records.filter { offsets.contains($0.offset) }, in: offsets, backlogs, backlogStart: starts) {
            [keys, locks, settling, reserved] record in
            let offset = record.offset
            guard isFragmented || backlogs.byKey[record.key] != nil, keys.parked.contains(offset) else { return false }
            return state.status(at: offset) == RecordStatus() && locks[offset] == nil && !settling.contains(offset)
                && !reserved.contains(offset)
        }
    }

    private mutating func queueByKey(_ records: [KeyedOffset], in offsets: Range<Int64>, _ state: DeliveryState, at time: DeliveryTime) {
        let locks = locks
        let mayBeLocked = locks.first(from: offsets.lowerBound) != nil
        let changes = keys.learn(records, in: offsets) { mayBeLocked && locks[$0] != nil }
        for freed in changes.freed { offer(freed, state, at: time) }
        for run in changes.blocked.runs { ready.remove(run.range) }
        let mayWait = changes.blocked.runs.contains { state.unfinished.runs(in: $0.range).contains { $0.value.due != 0 } }
        if mayWait { reschedule(without: changes.blocked, state, at: time) }
    }

    /// The next entry that the host should propose for the stored backlogs. It then calls ``proposedMoves()``.
    package var unproposedMoves: [BacklogMove]? { planner.unproposed.first }
    package mutating func proposedMoves() { planner.unproposed.removeFirst() }

    private mutating func committed(_ moves: [BacklogMove], _ state: DeliveryState, at time: DeliveryTime) {
        invariant(isMovingBacklogs, "a committed move must have been planned")
        planner.uncommittedCount -= 1
        for move in moves {
            for offsets in move.offsets {
                planner.moving.remove(offsets)
                if move.isStoring { keys.forget(offsets) } else if !planner.needsRebuild { reconsider(offsets, state, at: time) }
            }
        }
        if planner.needsRebuild { rebuild(state, at: time) }
        if !isMovingBacklogs, state.backlogs.isEmpty { planner.restart() }
    }

    /// Expires locks, makes due retries ready, and forgets deleted records. Call it before acquiring.
    package mutating func advance(logStart: Int64, at time: DeliveryTime) {
        if let expiry = nextExpiry, expiry <= time.instant {
            abandon(backsOff: true, at: time) { $0.deadline <= time.instant }
            nextExpiry = locks.runs.lazy.map(\.value.deadline).min().map { max($0, time.instant + Self.expiryInterval) }
        }
        for _ in 0..<Self.retriesPerCall {
            guard let due = retries.popDue(at: time.instant) else { break }
            ready.insert(due)
        }
        ready.remove(0..<logStart)
        keys.trim(below: logStart)
    }

    /// Call it for each of this dispatcher's commands, right after its replay.
    package mutating func committed(_ action: DeliveryCommand.Action, _ state: DeliveryState, at time: DeliveryTime) {
        firstLeftoverBacklog = rules.ordersByKey ? nil : state.backlogs.firstStart()
        switch action {
        case .start, .restore: rebuild(state, at: time)
        case .moveBacklogs(let moves): committed(moves, state, at: time)
        case .change(let changes):
            for change in changes {
                settling.remove(change.offsets)
                if change.status.phase == .failed { tally.failed += change.offsets.length }
                // Only a redrive resets the count.
                if rules.ordersByKey, change.status == RecordStatus() { keys.addUnkeyed(change.offsets) }
                reconsider(change.offsets, state, at: time)
            }
            // A forced redrive has listed a record that is just leaving its stored backlog.
            if isMovingBacklogs, changes.contains(where: { !planner.moving.runs(in: $0.offsets).isEmpty }) { rebuild(state, at: time) }
        case .archive(let offsets):
            tally.failed += Int64(offsets.count)
            for offset in offsets { reconsider(offset..<offset + 1, state, at: time) }
        case .trim(let floor):
            keys.trim(below: floor)
            for offset in keys.offsets(below: floor) where state.status(at: offset) == nil && locks[offset] == nil {
                unblock(after: offset, state, at: time)
            }
            retries.remove(below: floor)
        case .create, .reset, .delete, .forgetFailures, .beginDeadLetters: break
        }
    }

    // MARK: - Acquiring

    /// Locks the ready records below `end` that the windows have.
    /// - Parameter windows: in the order of their first offsets. They may overlap.
    package mutating func acquire(
        from windows: [RecordWindow], below end: Int64, for holder: LockHolder, within allowance: inout FetchAllowance,
        _ state: DeliveryState, at time: DeliveryTime
    ) -> Acquisition {
        var taken = Acquisition()
        var next = Int64(0)
        let end = min(end, deliverableEnd)
        for window in windows {
            let limit = min(end, window.offsets.upperBound)
            next = max(next, window.offsets.lowerBound)
            while !allowance.isUsedUp, room(for: holder, allowance) > 0, let run = ready.first(from: next)?.range, run.lowerBound < limit {
                let index = firstIndex(below: window.batches.count) { window.batches[$0].offsets.upperBound > run.lowerBound }
                let batchStart = index < window.batches.count ? window.batches[index].offsets.lowerBound : limit
                if run.lowerBound < batchStart {
                    next = min(run.upperBound, batchStart)
                    ready.remove(run.lowerBound..<next)
                    settle(RecordChange(offsets: run.lowerBound..<next, status: RecordStatus(phase: .finished)))
                    continue
                }
                let batch = window.batches[index]
                guard !allowance.hasAcquired || batch.bytes.readableBytes <= allowance.bytes else { return taken }
                next = min(batch.offsets.upperBound, limit)
                let part = run.lowerBound..<next
                let size = batch.offsets.length
                guard lock(part, of: size, for: holder, &allowance, &taken, state, at: time) else { return taken }
                allowance.bytes -= batch.bytes.readableBytes
                taken.batches.append(batch.bytes)
                // Records of further partitions would make the worker look slow here, and keep this partition's limit low.
                if pacedRoom(for: holder, allowance) <= 0 { allowance.records = 0 }
            }
        }
        return taken
    }

    package mutating func endReservation(of offset: Int64, _ state: DeliveryState, at time: DeliveryTime) {
        invariant(reserved.contains(offset), "a reservation must end once")
        let offsets = offset..<offset + 1
        reserved.remove(offsets)
        guard state.status(at: offset) != nil else { return reconsider(offsets, state, at: time) }
        // The record has had its back-off. Its stored due time can still lie ahead, if the setting was lowered or a clock was wrong.
        if !rules.ordersByKey || keys.release(offset) == offset { ready.insert(offsets) }
    }

    package func hasLocks(of member: Name) -> Bool { locks.runs.contains { $0.value.holder.member == member } }

    /// How many more records a fetch may acquire, even to complete a batch.
    private func room(for holder: LockHolder, _ allowance: FetchAllowance) -> Int64 {
        min(freeLocks(for: holder), Int64(pacedRoom(for: holder, allowance)))
    }

    /// A worker with a strict limit has chosen its own pace.
    private func pacedRoom(for holder: LockHolder, _ allowance: FetchAllowance) -> Int {
        guard !allowance.isStrict else { return allowance.records }
        return paces.limit(of: holder.session) - allowance.acquiredCount
    }

    /// Locks the ready records of one batch.
    /// - Returns: whether it has locked any.
    private mutating func lock(
        _ batch: Range<Int64>, of batchSize: Int64, for holder: LockHolder, _ allowance: inout FetchAllowance, _ taken: inout Acquisition,
        _ state: DeliveryState, at time: DeliveryTime
    ) -> Bool {
        var next = batch.lowerBound
        // A portion goes on past finished records, or each of its ranges would cost a round trip.
        var begun: (left: Int64, deliveryCount: Int16)?
        while let run = ready.first(from: next)?.range, run.lowerBound < batch.upperBound {
            let stored = state.span(at: run.lowerBound)
            guard let status = stored.value else { violated("a ready record must be unfinished") }
            var left = room(for: holder, allowance)
            let isLast = Int(status.deliveryCount) + 1 >= rules.deliveryCountLimit
            let portion = isLast ? 1 : portion(of: min(batchSize, Int64(allowance.records)), status)
            if let portion { left = allowance.hasAcquired ? 0 : min(left, portion) }
            if let begun { left = begun.deliveryCount == status.deliveryCount ? begun.left : 0 }
            let count = min(min(run.upperBound, stored.end, batch.upperBound) - run.lowerBound, left)
            guard count > 0 else { break }
            if isLast, allowance.reservesLastDelivery {
                ready.remove(run.prefix(1))
                reserved.insert(run.prefix(1))
                taken.reserved = run.lowerBound
                break
            }

            let offsets = run.lowerBound..<run.lowerBound + count
            let deliveryCount = min(status.deliveryCount, .max - 2) + 1
            if lockCounts[holder.session] == nil { paces.begin(holder.session, at: time.instant) }
            ready.remove(offsets)
            setLock(offsets, Lock(holder: holder, deadline: time.instant, deliveryCount: deliveryCount, isAlone: isLast), at: time)
            if let last = taken.ranges.last, last.offsets.upperBound == offsets.lowerBound, last.deliveryCount == deliveryCount,
                last.offsets.length < allowance.rangeSize
            {
                taken.ranges[taken.ranges.count - 1].offsets = last.offsets.lowerBound..<offsets.upperBound
            } else {
                taken.ranges.append((offsets, deliveryCount))
            }
            tally.delivered += count
            allowance.take(Int(count), isExclusive: portion != nil)
            next = offsets.upperBound
            if portion != nil { begun = (left - count, status.deliveryCount) }
        }
        return next > batch.lowerBound
    }

    /// How many records a fetch gets, with no others, because one of them may fail the rest; nil if they are not suspect. As in Kafka, the
    /// usual `count` is halved for each delivery from half the limit on.
    private func portion(of count: Int64, _ status: RecordStatus) -> Int64? {
        let halvings = Int(status.deliveryCount) + 1 - max(2, (rules.deliveryCountLimit + 1) / 2)
        return halvings > 0 ? max(1, count >> halvings) : nil
    }

    /// Gives the lock a new deadline.
    mutating func setLock(_ offsets: Range<Int64>, _ lock: Lock, at time: DeliveryTime) {
        var lock = lock
        lock.deadline = time.instant + rules.lockDuration
        locks.set(offsets, to: lock)
        lockCounts[lock.holder.session, default: 0] += offsets.length
        nextExpiry = Instant.earliest(nextExpiry, lock.deadline)
    }

    mutating func unlock(_ offsets: Range<Int64>, of holder: LockHolder) {
        locks.remove(offsets)
        let left = lockCounts[holder.session, default: 0] - offsets.length
        invariant(left >= 0, "a session must not unlock more records than it holds")
        lockCounts[holder.session] = left > 0 ? left : nil
    }
}
