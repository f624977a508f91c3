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
    }
}
