/// The timers of one core. Cancellation is cheap. Only that core may access them.
public struct Timers {
    public typealias ID = UInt64

    /// Equal deadlines fire in the order in which they were set.
    private var queue = TimeQueue<ID>()
    private var actions: [ID: () -> Void] = [:]
    private var nextID: ID = 1

    public init() {}

    /// The number of pending timers.
    public var count: Int { actions.count }

    /// The next deadline; nil if none is set. May be that of a cancelled timer.
    public var next: Instant? { queue.nextTime }

    public mutating func set(at deadline: Instant, _ action: @escaping () -> Void) -> ID {
        let id = nextID
        nextID += 1
        actions[id] = action
        queue.add(id, at: deadline)
        return id
    }

    /// False once the timer has fired or was cancelled.
    public func isSet(_ id: ID) -> Bool { actions[id] != nil }

    /// Has no effect if the timer has fired.
    public mutating func cancel(_ id: ID) {
        guard actions.removeValue(forKey: id) != nil else { return }
        // Long polls set and cancel many timers. Purge the cancelled ones once they outnumber the pending ones.
        if queue.count > 64, queue.count > 2 * actions.count { queue.removeAll { [actions] _, id in actions[id] == nil } }
    }

    /// Removes the timers that are due and returns their actions. The caller runs the actions, which may set timers.
    public mutating func due(at now: Instant) -> [() -> Void] {
        var due: [() -> Void] = []
        while let (_, id) = queue.popFirst(through: now) {
            if let action = actions.removeValue(forKey: id) { due.append(action) }
        }
        return due
    }
}
