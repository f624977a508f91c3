import Environment
import Gateway
package import Journal
import Replication
package import Storage
import Synchronization

// The node's metrics. Any thread may request them, and each core begins to collect them in its next turn.

extension Node {
    /// Collects the cores' reports, in core order. `done` is called on the core that responds last.
    package func report(_ done: @escaping @Sendable ([CoreReport]) -> Void) {
        let responses = Answers<CoreReport>(count: inboxes.count)
        for (index, inbox) in inboxes.enumerated() {
            inbox.post { core in
                var replication = ReplicationReport(countersOf: core.replication)
                core.visitGroups { core, groups in
                    replication.count(groups, of: core.replication)
                } done: { core in
                    if let all = responses.add(core.report(replication), at: index) { done(all) }
                }
            }
        }
    }

    /// Every partition that has a replica here, in no order.
    package func partitions(_ done: @escaping @Sendable ([PartitionReport]) -> Void) {
        let responses = Answers<[[PartitionReport]]>(count: inboxes.count)
        for (index, inbox) in inboxes.enumerated() {
            inbox.post { core in
                var slices: [[PartitionReport]] = []
                core.visitGroups { core, groups in
                    slices.append(groups.compactMap { core.engine.report($0) })
                } done: { _ in
                    if let all = responses.add(slices, at: index) { done(Array(all.joined().joined())) }
                }
            }
        }
    }

    package var journalStatistics: JournalStatistics { journal.statistics }

    /// The erasure rounds that the journal has completed.
    package var journalErasures: Int { journal.erasure.rounds }

    /// Bytes that the journal has accepted and not yet synced.
    package var journalWaitingBytes: Int { journal.waitingBytes }

    /// Runs a closure on every core, and passes the results to `done` when all have arrived.
    func ask<Answer: Sendable>(_ question: @escaping @Sendable (NodeCore) -> Answer, _ done: @escaping @Sendable ([Answer]) -> Void) {
        let responses = Answers<Answer>(count: inboxes.count)
        for (index, inbox) in inboxes.enumerated() {
            inbox.post { core in if let all = responses.add(question(core), at: index) { done(all) } }
        }
    }
}

extension NodeCore {
    /// Visits a slice of the Raft groups per turn.
    fileprivate func visitGroups(
        continuing begun: SlicedPass? = nil, _ visit: @escaping (NodeCore, ArraySlice<RaftGroupID>) -> Void,
        done: @escaping (NodeCore) -> Void
    ) {
        let now = context.environment.clock.now
        var pass = begun ?? SlicedPass(context, at: now)
        guard !pass.step(at: now, { visit(self, $0) }), let next = pass.next else { return done(self) }
        _ = gateway.runtime.setTimer(at: next) { [weak self, pass] in self?.visitGroups(continuing: pass, visit, done: done) }
    }
}

/// Collects one result from each core.
final class Answers<Answer: Sendable>: Sendable {
    private let answers: Mutex<[Answer?]>

    init(count: Int) { answers = Mutex(Array(repeating: nil, count: count)) }

    /// - Returns: all results if this was the last one; otherwise nil.
    func add(_ response: Answer, at index: Int) -> [Answer]? {
        answers.withLock { answers in
            answers[index] = response
            return answers.contains { $0 == nil } ? nil : answers.compactMap { $0 }
        }
    }
}
