import Environment
import Gateway
package import Journal
import Replication
package import Storage
import Synchronization

// The node's metrics. Any thread may request them, and each core responds in its next turn.

extension Node {
    /// Collects the cores' reports, in core order. `done` is called on the core that responds last.
    package func report(_ done: @escaping @Sendable ([CoreReport]) -> Void) { ask({ $0.report() }, done) }

    /// Every partition that has a replica here, in no order.
    package func partitions(_ done: @escaping @Sendable ([PartitionReport]) -> Void) {
        let answers = Answers<[[PartitionReport]]>(count: inboxes.count)
        for (index, inbox) in inboxes.enumerated() {
            inbox.post { core in
                core.reportPartitions(core.replication.groups[...], after: []) { slices in
                    if let all = answers.add(slices, at: index) { done(Array(all.joined().joined())) }
                }
            }
        }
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

extension NodeCore {
    /// Reports a slice of the partitions per turn.
    fileprivate func reportPartitions(
        _ groups: ArraySlice<RaftGroupID>, after earlier: [[PartitionReport]], done: @escaping @Sendable ([[PartitionReport]]) -> Void
    ) {
        let slice = groups.prefix(max(1, context.node.configuration.limits.raft.groupsPerTurn))
        let (reports, rest) = (earlier + [slice.compactMap { engine.report($0) }], groups.dropFirst(slice.count))
        guard !rest.isEmpty else { return done(reports) }
        _ = gateway.runtime.setTimer(at: gateway.runtime.now + .milliseconds(1)) { [weak self] in
            self?.reportPartitions(rest, after: reports, done: done)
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
