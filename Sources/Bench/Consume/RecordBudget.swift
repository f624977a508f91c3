import Synchronization

/// The number of records that remain to be read, shared by all workers.
final class RecordBudget: Sendable {
    private let left: Atomic<Int>

    init(_ records: Int) { left = Atomic(records) }

    var isUsedUp: Bool { left.load(ordering: .relaxed) <= 0 }

    func take(_ records: Int) { left.subtract(records, ordering: .relaxed) }
}
