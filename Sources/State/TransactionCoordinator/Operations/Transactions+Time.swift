import Coordination
import Environment
import KafkaProtocol

extension Transactions {
    /// The most ids handled in one turn, so that other work on the core is not starved.
    private static let perTurnMax = 1000

    /// Aborts the transaction unless it ends in time.
    func watch(_ name: String, for time: Duration, at now: Instant) {
        let due = now + time
        if let armed = deadlines[name]?.armedAt, armed <= due {
            deadlines[name]?.at = due
        } else {
            deadlines[name] = Deadline(at: due, armedAt: due)
            timeouts.add(name, at: due)
        }
    }

    func abortLate(_ decision: inout TransactionDecision) {
        for _ in 0..<Self.perTurnMax {
            guard let (time, name) = timeouts.popFirst(through: decision.now) else { return }
            // Skip an entry that an earlier deadline has superseded.
            guard let deadline = deadlines[name], deadline.armedAt == time else { continue }
            deadlines[name] = nil
            guard let known = image.transactions[name], isOpen(name, known) else { continue }
            if deadline.isInherited, known.phase == .ongoing {
                watch(name, for: known.timeLeft(at: decision.expiryTime, decision.corrections), at: decision.now)
            } else if deadline.at > decision.now {
                deadlines[name] = Deadline(at: deadline.at, armedAt: deadline.at)
                timeouts.add(name, at: deadline.at)
            } else if known.endedAs != nil {
                // The previous transaction's markers are still being written, and only one transaction can end at a time.
                watch(name, for: Self.retryPause, at: decision.now)
            } else if known.phase != .ongoing, carried.isInDoubt(name) {
                carried.resolve(name, known, &decision)
            } else {
                abortLate(name, known, &decision)
            }
        }
    }

    func abortLate(_ name: String, _ known: TransactionImage, _ decision: inout TransactionDecision) {
        // Keep the old identity as `former`, so that the client can recover with InitProducerId.
        if !fence(name, known, former: known.producer, &decision) { watch(name, for: Self.retryPause, at: decision.now) }
    }

    /// Scans a slice of the ids, and removes those that have expired.
    func forgetIdle(_ decision: inout TransactionDecision) {
        guard expiryAt <= decision.now else { return }
        let oldest = decision.expiryTime.milliseconds - settings.expirationMilliseconds
        let corrections = decision.corrections
        func isIdle(_ name: String, _ transaction: TransactionImage) -> Bool {
            !isOpen(name, transaction) && transaction.endedAs == nil
                && corrections.actualTime(of: transaction.changedAt.milliseconds) < oldest
        }
        for _ in 0..<NameCursor.stepsPerTurn {
            guard let name = expiryScan.next(in: image.transactions) else { break }
            if image.transactions[name].map({ isIdle(name, $0) }) ?? false { log(.forgotten, of: name, in: &decision) }
        }
        guard expiryScan.peek(in: image.transactions) == nil else { return }
        expiryScan = NameCursor()
        expiryAt = decision.now + settings.expiryInterval
    }
}
