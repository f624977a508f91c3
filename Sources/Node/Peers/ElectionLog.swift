import Environment
import Synchronization

/// Tells the log how long groups were without a leader because a node was lost. Any thread.
final class ElectionLog: Sendable {
    private let environment: any NodeEnvironment
    private let begun = Mutex<[NodeID: Instant]>([:])

    init(_ environment: any NodeEnvironment) { self.environment = environment }

    /// The node is lost: what it led elects others.
    func begin(_ node: NodeID) { begun.withLock { $0[node] = environment.clock.now } }

    /// All of that has other leaders, as far as this node has heard.
    func end(_ node: NodeID, groups: Int) {
        guard let since = begun.withLock({ $0.removeValue(forKey: node) }) else { return }
        let took = (environment.clock.now - since).milliseconds
        environment.log(.info, "the Raft groups that node \(node) led have new leaders: \(groups) groups, after \(took) ms")
    }
}
