public import Environment
import Raft

/// The real members of a Raft group that is on its way to other nodes, as its leader knows them.
public struct ChangingMembers: Equatable, Sendable {
    public var group: RaftGroupID
    /// In a joint configuration, these are the outgoing voters.
    public var voters: [NodeID]
    /// New replicas that have caught up, and wait for the others before they vote.
    public var caughtUp: [NodeID]

    public init(group: RaftGroupID, voters: [NodeID], caughtUp: [NodeID]) {
        self.group = group
        self.voters = voters
        self.caughtUp = caughtUp
    }

    /// - Parameter earlier: the previous result for this group.
    public init(ledBy replica: Replica, toward wanted: [VoterID], after earlier: ChangingMembers?) {
        let configuration = replica.configuration
        let voters = (configuration.isJoint ? configuration.outgoing : configuration.voters).map(\.node)
        let joining = wanted.filter { !voters.contains($0.node) }
        var caughtUp = joining.filter { replica.isInSync($0) }.map(\.node)
        // As in Kafka, a reassignment has taken effect when all its new replicas are in sync. The last ones therefore count once they vote.
        if caughtUp.count == joining.count { caughtUp.removeAll { earlier?.caughtUp.contains($0) != true } }
        self.init(group: replica.group, voters: voters, caughtUp: caughtUp)
    }
}
