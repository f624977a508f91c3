public import Environment
import Synchronization

/// What the parts of a node have noticed about its health. Any thread.
public final class NodeHealth: Sendable {
    /// What one core finds in the Raft groups that it drives.
    public struct CoreFindings: Sendable {
        /// Partitions, by name, whose reassignment makes no progress here.
        public var stalledMoves: [String]
        /// Coordinator shards led here that reject new consumer groups.
        public var fullShards: Int

        public init(stalledMoves: [String], fullShards: Int) {
            self.stalledMoves = stalledMoves
            self.fullShards = fullShards
        }
    }

    /// How long a reassignment may go without progress before it counts as stuck.
    public static let moveStallMax: Duration = .seconds(120)

    /// The version of the program.
    package let release: String
    let problems: NodeProblems
    private let byCore = Mutex<[Int: CoreFindings]>([:])

    public init(release: String = "", problems: NodeProblems = NodeProblems()) {
        self.release = release
        self.problems = problems
    }

    /// Replaces the core's previous findings.
    public func note(_ findings: CoreFindings, ofCore core: Int) { byCore.withLock { $0[core] = findings } }

    /// In order of core.
    var findings: [CoreFindings] { byCore.withLock { $0 }.sorted { $0.key < $1.key }.map(\.value) }
}
