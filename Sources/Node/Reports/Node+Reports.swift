import Environment
public import Journal
public import Storage
import Synchronization

// What a node tells of itself. Any thread asks; each core answers once, in its next turn.

extension Node {
    /// What the cores tell, in order. `done` is called on the core that answers last.
    public func report(_ done: @escaping @Sendable ([CoreReport]) -> Void) { ask({ $0.report() }, done) }

    /// Every partition that has a replica here, in no order.
    public func partitions(_ done: @escaping @Sendable ([PartitionReport]) -> Void) {
        ask({ $0.engine.report }) { done($0.flatMap { $0 }) }
    }

    public var journalStatistics: JournalStatistics { journal.statistics }

    /// Bytes that the journal has accepted and not yet synced.
    public var journalWaitingBytes: Int { journal.waitingBytes }

    /// Asks every core, and hands over the answers when all are in.
    func ask<Answer: Sendable>(_ question: @escaping @Sendable (NodeCore) -> Answer, _ done: @escaping @Sendable ([Answer]) -> Void) {
        let answers = Answers<Answer>(count: inboxes.count)
        for (index, inbox) in inboxes.enumerated() {
            inbox.post { core in if let all = answers.add(question(core), at: index) { done(all) } }
        }
    }
}

/// Gathers an answer of each core.
final class Answers<Answer: Sendable>: Sendable {
    private let answers: Mutex<[Answer?]>

    init(count: Int) { answers = Mutex(Array(repeating: nil, count: count)) }

    /// - Returns: all of them, when this was the last.
    func add(_ answer: Answer, at index: Int) -> [Answer]? {
        answers.withLock { answers in
            answers[index] = answer
            return answers.contains { $0 == nil } ? nil : answers.compactMap { $0 }
        }
    }
}
