import Environment
import KafkaProtocol

// Acknowledgements, expired locks and closed sessions.
extension Dispatcher {
    /// Validates a member's acknowledgements, which count all or none. As in Kafka, offsets below the start offset are ignored, unless
    /// they are known to have failed.
    package mutating func plan(
        _ acknowledgements: [RecordAcknowledgement], by holder: LockHolder, _ state: DeliveryState, at time: DeliveryTime
    ) throws(AcknowledgementError) -> Plan {
        paces.note(acknowledgements, by: holder.session, lockDuration: rules.lockDuration, at: time.instant)
        var plan = Plan()
        var covered = Int64(0)
        // Records that are released together become due together, so that one read serves their retry.
        let jitter = Double.random(in: 0...1, using: &random)
        for acknowledgement in acknowledgements {
            let offsets = acknowledgement.offsets
            let kind = acknowledgement.kind
            guard kind != .renew || rules.allowsRenewal else { throw .renewalDisabled }
            var next = offsets.lowerBound
            guard next >= covered else { throw .notAcquired(offset: next) }
            while next < offsets.upperBound {
                let span = locks.span(at: next)
                let part = next..<min(span.end, offsets.upperBound)
                next = part.upperBound
                guard let lock = span.value, lock.holder.member == holder.member else {
                    let isPast = part.upperBound <= state.startOffset && kind != .renew && state.failed.runs(in: part).isEmpty
                    if isPast || kind == .undelivered { continue }
                    throw .notAcquired(offset: part.lowerBound)
                }
                plan.held.append((part, lock, kind))
                let status: RecordStatus? =
                    switch kind {
                    case .gap, .accept: RecordStatus(phase: .finished)
                    case .reject: failure(.rejected, of: lock)
                    case .release: retry(.available, of: lock, jitter: jitter, at: time)
                    case .renew, .undelivered: nil
                    }
                if let status { plan.changes.append(RecordChange(offsets: part, status: status)) }
            }
            covered = offsets.upperBound
        }
        return plan
    }

    /// Call it right after the plan's changes were proposed.
    package mutating func confirm(_ plan: Plan, _ state: DeliveryState, at time: DeliveryTime) {
        for change in plan.changes { settling.insert(change.offsets) }
        for (offsets, lock, kind) in plan.held {
            unlock(offsets, of: lock.holder)
            switch kind {
            case .renew: setLock(offsets, lock, at: time)
            case .undelivered: reconsider(offsets, state, at: time)
            case .accept: tally.accepted += offsets.length
            case .release: tally.released += offsets.length
            case .gap, .reject: break
            }
        }
    }

    /// Frees the records of a session that has ended, without a back-off.
    package mutating func release(session: UInt64, at time: DeliveryTime) {
        paces.remove(session)
        abandon(backsOff: false, at: time) { $0.holder.session == session }
    }

    mutating func abandon(backsOff: Bool, at time: DeliveryTime, where hasEnded: (Lock) -> Bool) {
        let jitter = backsOff ? Double.random(in: 0...1, using: &random) : nil
        for run in locks.runs.filter({ hasEnded($0.value) }) {
            unlock(run.range, of: run.value.holder)
            paces.noteExpiry(of: run.value.holder.session)
            tally.abandoned += run.range.length
            settle(RecordChange(offsets: run.range, status: retry(.abandoned, of: run.value, jitter: jitter, at: time)))
        }
    }

    mutating func settle(_ change: RecordChange) {
        settling.insert(change.offsets)
        unproposed.append(change)
    }

    /// - Parameter jitter: nil for no back-off.
    private func retry(_ phase: RecordStatus.Phase, of lock: Lock, jitter: Double?, at time: DeliveryTime) -> RecordStatus {
        if lock.isAlone, lock.deliveryCount >= rules.deliveryCountLimit { return failure(.exhausted, of: lock) }
        let wait = jitter.map { rules.wait(afterDelivery: lock.deliveryCount, jitter: $0) } ?? 0
        // The wall clock is rounded down.
        return RecordStatus(due: wait > 0 ? time.milliseconds + wait + 1 : 0, deliveryCount: lock.deliveryCount, phase: phase)
    }

    private func failure(_ phase: RecordStatus.Phase, of lock: Lock) -> RecordStatus {
        RecordStatus(deliveryCount: lock.deliveryCount, phase: rules.writesDeadLetters ? phase : .failed)
    }
}
