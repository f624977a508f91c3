import Environment
import NIOCore
import Replication

/// A scheduled event in a simulation.
enum Event: Sendable {
    /// A core was woken.
    case turn(NodeKey, core: Int)
    /// The deadline that a core's last turn returned, in simulated time.
    case deadline(NodeKey, core: Int, time: Int64)
    /// A lane's job finishes. Its effects happen now.
    case job(NodeKey, LaneKind, @Sendable () -> Void)
    /// A frame arrives.
    case frame(from: Int, to: Int, PeerFrame)
    /// A node learns that its connection to a peer has closed.
    case parted(from: Int, at: Int)
    /// Nodes try to reconnect to unresponsive peers.
    case dials
    /// A client's request arrives.
    case request(ClientRequest, to: Int)
    /// A response reaches a client.
    case reply(SimulatedResponse)
    /// A client's connection attempt reaches a node.
    case connect(Int, connection: UInt64, node: Int)
    /// The client learns that its connection is established.
    case connected(Int, connection: UInt64, NodeKey)
    /// Bytes from a client reach the node.
    case toNode(NodeKey, connection: UInt64, ByteBuffer)
    /// The node learns that the client has closed the connection.
    case hungUp(NodeKey, connection: UInt64)
    /// Bytes from a node reach the client.
    case toClient(Int, connection: UInt64, ByteBuffer)
    /// The client learns that the connection has closed.
    case closed(Int, connection: UInt64)
    /// A client's timer fires.
    case client(Int)
    /// The next fault is injected.
    case fault
    /// A node that is down starts.
    case start(node: Int)
    /// A paused node resumes.
    case goesOn(node: Int)
    /// A node that was scheduled to lose power during a write loses it now, even if it has not reached that write.
    case powerLoss(NodeKey)
    /// A cut link is restored.
    case mend(from: Int, to: Int)
    /// A full disk has space again.
    case space(node: Int)
    /// The replicas are compared with the committed logs.
    case audit
}

enum LaneKind: String, Sendable {
    case journal
    case background
    case cleaning
    case read
    case archiving
    case retrieval
    case publishing
}

/// Identifies one incarnation of a simulated node. Events from before a restart do not reach the new incarnation.
struct NodeKey: Hashable, Sendable {
    /// The node's zero-based index.
    var node: Int
    /// Counts the node's starts.
    var life: Int
}
