package import Environment

/// The rules of a share group's state in a partition, and of its leader's dispatcher.
package enum DeliveryInvariants {
    package static func check(_ state: DeliveryState, _ dispatcher: Dispatcher, _ audit: inout InvariantAudit) {
        for run in state.unfinished.runs {
            let archiving = state.archiving.runs(in: run.range).map(\.range)
            audit.check(run.range.upperBound <= state.end, "an unfinished record must lie below the state's end")
            audit.check(archiving == (run.value.isArchiving ? [run.range] : []), "the archiving records must be those in that phase")
            audit.check(state.failed.runs(in: run.range).isEmpty, "a failed record must be finished")
        }
        let ready = dispatcher.ready
        let locks = dispatcher.locks
        let keys = dispatcher.keys
        for run in ready.runs {
            let isBusy = !locks.runs(in: run.range).isEmpty || !dispatcher.settling.runs(in: run.range).isEmpty
            let waits = !keys.unkeyed.runs(in: run.range).isEmpty || !keys.parked.runs(in: run.range).isEmpty
            audit.check(!isBusy, "a ready record must not be locked or settling")
            audit.check(!waits, "a ready record must not be parked or unkeyed")
        }
        keys.check(isReady: ready.contains, isLocked: { locks[$0] != nil }, &audit)
        checkLocks(state, dispatcher, &audit)
        checkBacklogs(state, dispatcher, &audit)
    }

    /// - Parameter offsets: those of the leader's isolations, in order.
    package static func checkReservations(_ offsets: [Int64], _ dispatcher: Dispatcher, _ audit: inout InvariantAudit) {
        audit.check(dispatcher.reserved.runs.flatMap(\.range) == offsets, "each reserved record must belong to exactly one isolation")
    }

    private static func checkLocks(_ state: DeliveryState, _ dispatcher: Dispatcher, _ audit: inout InvariantAudit) {
        var counts: [UInt64: Int64] = [:]
        for run in dispatcher.locks.runs {
            let last = run.range.upperBound - 1
            counts[run.value.holder.session, default: 0] += run.range.length
            audit.check(dispatcher.settling.runs(in: run.range).isEmpty, "a locked record must not be settling")
            audit.check(last < state.floor || state.status(at: last)?.isArchiving == false, "a locked record must be available in the log")
        }
        audit.check(counts == dispatcher.lockCounts, "each session's lock count must match its locks")
        for run in Array(dispatcher.reserved.runs) + Array(dispatcher.planner.moving.runs) {
            let isOffered = !dispatcher.ready.runs(in: run.range).isEmpty || !dispatcher.locks.runs(in: run.range).isEmpty
            audit.check(!isOffered, "a reserved or moving record must not be ready or locked")
        }
    }

    private static func checkBacklogs(_ state: DeliveryState, _ dispatcher: Dispatcher, _ audit: inout InvariantAudit) {
        let backlogs = state.backlogs
        let total = backlogs.byKey.values.reduce(0) { $0 + $1.recordCount }
        audit.check(total == backlogs.recordCount, "the stored backlogs must add up to their total")
        audit.check(dispatcher.isMovingBacklogs || dispatcher.planner.moving.isEmpty, "a moving record must have an uncommitted entry")
        for (key, backlog) in backlogs.byKey {
            for run in backlog.spans.runs {
                let isWithin = run.range.lowerBound >= max(state.floor, state.startOffset) && run.range.upperBound <= state.end
                audit.check(isWithin, "a stored backlog must lie between the state's start and end")
                let kept = run.range.clamped(to: dispatcher.keys.logStart..<Int64.max)
                guard dispatcher.rules.ordersByKey, !dispatcher.isMovingBacklogs, !kept.isEmpty else { continue }
                audit.check(dispatcher.keys.backlog(of: key)?.clamped(to: kept) == kept, "a key must wait for all of its stored backlog")
            }
        }
    }
}
