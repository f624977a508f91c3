import Environment
package import Journal
package import Storage
import Synchronization

// The node's metrics. Any thread may request them, and each core responds in its next turn.

extension Node {
    /// Collects the cores' reports, in core order. `done` is called on the core that responds last.
    package func report(_ done: @escaping @Sendable ([CoreReport]) -> Void) { ask({ $0.report() }, done) }

    /// Every partition that has a replica here, in no order.
    package func partitions(_ done: @escaping @Sendable ([PartitionReport]) -> Void) {
        ask({ $0.engine.report }) { done($0.flatMap { $0 }) }
    }

    package var journalStatistics: JournalStatistics { journal.statistics }

    /// Bytes that the journal has accepted and not yet synced.
    package var journalWaitingBytes: Int { journal.waitingBytes }

    /// Runs a closure on every core, and passes the results to `done` when all have arrived.
    func ask<Answer: Sendable>(_ question: @escaping @Sendable (NodeCore) -> Answer, _ done: @escaping @Sendable ([Answer]) -> Void) {
        let answers = Answers<Answer>(count: inboxes.count)
        for (index, inbox) in inboxes.enumerated() {
            inbox.post { core in if let all = answers.add(question(core), at: index) { done(all) } }
        }
    }
}

/// Collects one result from each core.
final class Answers<Answer: Sendable>: Sendable {
    private let answers: Mutex<[Answer?]>

    init(count: Int) { answers = Mutex(Array(repeating: nil, count: count)) }

    /// - Returns: all results if this was the last one; otherwise nil.
    func add(_ answer: Answer, at index: Int) -> [Answer]? {
        answers.withLock { answers in
            answers[index] = answer
            return answers.contains { $0 == nil } ? nil : answers.compactMap { $0 }
        }
    }
}
