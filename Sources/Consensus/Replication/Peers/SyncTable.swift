public import Environment
import Synchronization

/// The out-of-sync replicas of each group, as reported by the groups' leaders. All cores update and read it.
public final class SyncTable: Sendable {
    /// For each group, the nodes that should have an in-sync replica but do not.
    public typealias Lacking = [RaftGroupID: [NodeID]]

    /// The groups whose members are changing.
    public typealias Changing = [RaftGroupID: ChangingMembers]

    /// The source of a report: one core of one node, which reports on the groups that it leads.
    private struct ReportSource: Hashable {
        var node: NodeID
        var core: Int
    }

    /// A copy of the table at one moment.
    public struct View: Sendable {
        fileprivate var reported: [NodeID: [Lacking]] = [:]
        fileprivate var changing: [NodeID: [Changing]] = [:]

        /// Nil if the members are not changing, or if the leader has not reported that.
        public func members(of group: RaftGroupID, ledBy leader: NodeID) -> ChangingMembers? {
            changing[leader]?.lazy.compactMap { $0[group] }.first
        }

        /// - Parameter leader: the group's current leader. Reports from other nodes are stale.
        public func lacking(_ group: RaftGroupID, ledBy leader: NodeID) -> [NodeID] {
            for part in reported[leader] ?? [] { if let nodes = part[group] { return nodes } }
            return []
        }

        /// Whether any node reports a lagging replica of the group, even a former leader.
        public func mentions(_ group: RaftGroupID) -> Bool { reported.values.contains { $0.contains { $0[group] != nil } } }

        /// Counts the under-replicated groups for which `isCounted` is true, according to their current leaders.
        public func count(_ isCounted: (RaftGroupID) -> Bool, ledBy leader: (RaftGroupID) -> NodeID?) -> Int {
            reported.reduce(0) { sum, said in
                sum + said.value.reduce(0) { $0 + $1.keys.count { isCounted($0) && leader($0) == said.key } }
            }
        }
    }

    private let reported = Mutex<[ReportSource: (lacking: Lacking, changing: Changing)]>([:])

    public init() {}

    /// Replaces the same core's previous report.
    public func note(_ lacking: Lacking, changing: Changing, from node: NodeID, core: Int) {
        reported.withLock { $0[ReportSource(node: node, core: core)] = lacking.isEmpty && changing.isEmpty ? nil : (lacking, changing) }
    }

    public var view: View {
        reported.withLock { reported in
            var view = View()
            for (source, report) in reported {
                view.reported[source.node, default: []].append(report.lacking)
                view.changing[source.node, default: []].append(report.changing)
            }
            return view
        }
    }
}
