package import Environment
package import GroupCoordinator
import Synchronization

/// What the parts of a node have noticed about its health. Any thread.
package final class NodeHealth: Sendable {
    /// What one core finds in the Raft groups that it drives.
    package struct CoreFindings: Sendable {
        /// Partitions, by name, whose reassignment makes no progress here.
        package var stalledMoves: [String]
        /// Coordinator shards led here that reject new consumer groups.
        package var fullShards: Int
        package var stalledRebalances: [StalledRebalance]
        package var groupsWithCostlyExpressions: [String]

        package init(
            stalledMoves: [String], fullShards: Int, stalledRebalances: [StalledRebalance] = [], groupsWithCostlyExpressions: [String] = []
        ) {
            self.groupsWithCostlyExpressions = groupsWithCostlyExpressions
            self.stalledRebalances = stalledRebalances
            self.stalledMoves = stalledMoves
            self.fullShards = fullShards
        }
    }

    /// How long a reassignment may go without progress before it counts as stuck.
    package static let moveStallMax: Duration = .seconds(120)

    /// A core that has noted no findings for so long is blocked.
    package static let coreSilenceMax: Duration = .seconds(30)

    /// The version of the program.
    package let release: String
    let problems: NodeProblems
    private let byCore = Mutex<[Int: (findings: CoreFindings, at: Instant)]>([:])

    package init(release: String = "", problems: NodeProblems = NodeProblems()) {
        self.release = release
        self.problems = problems
    }

    /// Replaces the core's previous findings.
    package func note(_ findings: CoreFindings, ofCore core: Int, at now: Instant) { byCore.withLock { $0[core] = (findings, now) } }

    func blockedCores(at now: Instant) -> [Int] { byCore.withLock { $0.filter { now - $1.at >= Self.coreSilenceMax }.keys.sorted() } }

    /// In order of core.
    var findings: [CoreFindings] { byCore.withLock { $0 }.sorted { $0.key < $1.key }.map(\.value.findings) }
}
