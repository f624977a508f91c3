/// Counts the unfinished records that retention or DeleteRecords has removed, from the commands of one leader. Like the lag, it counts
/// offsets, so transaction markers that no fetch has passed are included.
///
/// A deleted record that a member holds may still be accepted, so it counts only when it comes back.
package struct DeletedRecordCounter {
    package private(set) var total: Int64 = 0
    /// Of the last proposed trim.
    private var floor: Int64 = 0
    private var uncommitted: Int64 = 0

    package init() {}

    /// Call it when the result of `neededTrim` is proposed. At most one may be in flight.
    package mutating func proposed(_ action: DeliveryCommand.Action, _ dispatcher: Dispatcher, _ state: DeliveryState) {
        guard case .trim(let logStart) = action else { return }
        floor = logStart
        uncommitted = state.backlogs.recordCount(below: logStart)
        var next = state.startOffset
        while next < logStart {
            let stored = state.span(at: next)
            let lock = dispatcher.locks.span(at: next)
            let change = dispatcher.settling.span(at: next)
            let end = min(stored.end, lock.end, change.end, logStart)
            if stored.value?.isArchiving == false, lock.value == nil, change.value == nil { uncommitted += end - next }
            next = end
        }
    }

    /// - Returns: the number of records that the command has dropped.
    package mutating func committed(_ action: DeliveryCommand.Action) -> Int64 {
        var count: Int64 = 0
        if case .trim = action { count = uncommitted }
        if case .change(let changes) = action {
            for change in changes where !change.status.isFinished && !change.status.isArchiving {
                count += change.offsets.clamped(to: 0..<floor).length
            }
        }
        total += count
        return count
    }
}
