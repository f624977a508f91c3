import Environment
import Synchronization

/// Logs how long Raft groups had no leader after a node was lost. Thread-safe.
final class ElectionLog: Sendable {
    private let environment: any NodeEnvironment
    private let begun = Mutex<[NodeID: Instant]>([:])

    init(_ environment: any NodeEnvironment) { self.environment = environment }

    /// Called when a node is lost, and the Raft groups that it led begin their elections.
    func begin(_ node: NodeID) { begun.withLock { $0[node] = environment.clock.now } }

    /// Called when this node knows a new leader for each of those groups.
    func end(_ node: NodeID, groups: Int) {
        guard let since = begun.withLock({ $0.removeValue(forKey: node) }) else { return }
        let took = (environment.clock.now - since).milliseconds
        environment.log(.info, "the Raft groups that node \(node) led have new leaders: \(groups) groups, after \(took) ms")
    }
}
