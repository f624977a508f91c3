package import Environment
import Gateway
package import Replication

/// Takes the work of a feature's peer handlers to the node's cores. Any thread.
package struct CoreInboxes: Sendable {
    package let environment: any NodeEnvironment
    let all: [Inbox<NodeCore>]

    /// The core that drives the metadata.
    package var home: Inbox<NodeCore> { owner(of: .metadata) }

    package func owner(of group: RaftGroupID) -> Inbox<NodeCore> { all[LocalNode.owner(of: group, cores: all.count)] }

    /// Runs `work` on every core. When each has delivered its result, `done` gets them in order of core.
    package func gather<Value: Sendable>(
        _ work: @escaping @Sendable (NodeCore, _ deliver: @escaping @Sendable (Value) -> Void) -> Void,
        done: @escaping @Sendable ([Value]) -> Void
    ) {
        let results = Answers<Value>(count: all.count)
        for (index, inbox) in all.enumerated() {
            inbox.post { core in
                work(core) { if let values = results.add($0, at: index) { done(values) } }
            }
        }
    }
}
