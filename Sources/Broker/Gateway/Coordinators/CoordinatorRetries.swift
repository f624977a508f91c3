import Environment

/// Keeps the operations of one connection on one coordinator shard in order while they wait for an election or for a
/// ``CoordinatorRelay``. Otherwise an older commit could replace a newer one, or arrive after the heartbeat that gives its partition away.
struct CoordinatorRetries<Operation> {
    private var issued = 0
    private var waiting: [(number: Int, operation: Operation)] = []
    /// The operations that neither wait here nor have ended.
    private var running = 0
    /// Whether a waiting operation is for the relay.
    private var hasMiss = false

    /// - Returns: the number of a new operation, and whether it must wait for earlier ones.
    mutating func issue() -> (number: Int, mustWait: Bool) {
        issued += 1
        running += 1
        return (issued, !waiting.isEmpty)
    }

    /// - Returns: whether it is the first to wait.
    mutating func add(_ operation: Operation, as number: Int, isMiss: Bool = false) -> Bool {
        waiting.append((number, operation))
        running -= 1
        if isMiss { hasMiss = true }
        return waiting.count == 1
    }

    /// Call when an operation has its result, or the relay has taken it.
    mutating func noteEnded() { running -= 1 }

    /// Whether the relay gets the waiting operations now. A coordinator that steps down can reject a new operation before it fails an
    /// earlier one, so none may still be running.
    var isReadyToRelay: Bool { hasMiss && running <= 0 }

    /// Takes the waiting operations, in order. One is overtaken if a later one is not waiting, and so may have taken effect.
    mutating func takeAll() -> [(operation: Operation, isOvertaken: Bool)] {
        let sorted = waiting.sorted { $0.number < $1.number }
        let last = issued
        running += waiting.count
        waiting = []
        hasMiss = false
        return sorted.enumerated().map { place, item in (item.operation, last - item.number > sorted.count - 1 - place) }
    }
}

extension Connection {
    func endOperation(on shard: RaftGroupID) {
        coordinatorRetries[shard]?.noteEnded()
        if coordinatorRetries[shard]?.isReadyToRelay == true { resumeOperations(on: shard, hasMoved: true) }
    }

    /// - Parameter hasMoved: whether an operation has missed the coordinator, so that all go to the relay.
    func resumeOperations(on shard: RaftGroupID, hasMoved: Bool) {
        guard let due = coordinatorRetries[shard]?.takeAll() else { return }
        for (operation, isOvertaken) in due { operation(isOvertaken, hasMoved) }
    }
}
