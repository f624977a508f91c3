public import Environment
import Synchronization

/// Which replicas are not complete, as those say who lead their groups. Kept by all cores, read by any.
public final class SyncTable: Sendable {
    /// By group: the nodes that shall have a complete replica, and have none.
    public typealias Lacking = [RaftGroupID: [NodeID]]

    /// A core of a node: it speaks for the groups that it leads.
    private struct Teller: Hashable {
        var node: NodeID
        var core: Int
    }

    /// What is known at a moment.
    public struct View: Sendable {
        fileprivate var told: [NodeID: [Lacking]] = [:]

        /// - Parameter leader: who leads the group: what others said of it is old.
        public func lacking(_ group: RaftGroupID, ledBy leader: NodeID) -> [NodeID] {
            for part in told[leader] ?? [] { if let nodes = part[group] { return nodes } }
            return []
        }

        /// Groups of a range whose leaders miss a replica.
        public func count(_ isCounted: (RaftGroupID) -> Bool, ledBy leader: (RaftGroupID) -> NodeID?) -> Int {
            told.reduce(0) { sum, said in
                sum + said.value.reduce(0) { $0 + $1.keys.count { isCounted($0) && leader($0) == said.key } }
            }
        }
    }

    private let told = Mutex<[Teller: Lacking]>([:])

    public init() {}

    /// Takes the place of what the same core said before.
    public func note(_ lacking: Lacking, from node: NodeID, core: Int) {
        told.withLock { $0[Teller(node: node, core: core)] = lacking.isEmpty ? nil : lacking }
    }

    public var view: View {
        told.withLock { told in
            var view = View()
            for (teller, lacking) in told { view.told[teller.node, default: []].append(lacking) }
            return view
        }
    }
}
