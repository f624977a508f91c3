/// Keeps the operations of one connection on one coordinator shard in order while they wait for an election or for a
/// ``CoordinatorRelay``. Otherwise an older commit could replace a newer one, or arrive after the heartbeat that gives its partition away.
struct CoordinatorRetries<Operation> {
    private var issued = 0
    private var waiting: [(number: Int, operation: Operation)] = []

    /// - Returns: the number of a new operation, and whether it must wait for earlier ones.
    mutating func issue() -> (number: Int, mustWait: Bool) {
        issued += 1
        return (issued, !waiting.isEmpty)
    }

    /// - Returns: whether it is the first to wait.
    mutating func add(_ operation: Operation, as number: Int) -> Bool {
        waiting.append((number, operation))
        return waiting.count == 1
    }

    /// Whether no waiting operation is overtaken.
    var isComplete: Bool { waiting.allSatisfy { issued - $0.number < waiting.count } }

    /// Takes the waiting operations, in order. One is overtaken if a later one is not waiting, and so may have taken effect.
    mutating func takeAll() -> [(operation: Operation, isOvertaken: Bool)] {
        let sorted = waiting.sorted { $0.number < $1.number }
        let last = issued
        waiting = []
        return sorted.enumerated().map { place, item in (item.operation, last - item.number > sorted.count - 1 - place) }
    }
}
