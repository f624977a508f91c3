import Synchronization

extension NodeEnvironment {
    /// Has a worker thread free a large table, which takes time in proportion to its size.
    /// - Parameter drop: drops the caller's references to the table.
    public func freeInBackground(_ table: @autoclosure () -> any Sendable, after drop: () -> Void) {
        let holder = TableHolder()
        holder.hold(table)
        drop()
        backgroundLane.run { holder.table.withLock { $0 = nil } }
    }
}

/// Holds the last reference, whichever thread releases the holder itself.
private final class TableHolder: Sendable {
    let table = Mutex<(any Sendable)?>(nil)

    /// A call of its own, so that no temporary copy outlives it.
    @inline(never) func hold(_ make: () -> any Sendable) { table.withLock { $0 = make() } }
}
