/// A fault that can be injected into a simulated node.
enum NodeFault: CaseIterable, Sendable {
    /// SIGKILL: the machine stays up.
    case kill
    case powerLoss
    /// The power fails in the middle of one of the next writes.
    case powerLossWhileWriting
    /// All nodes lose their power at once.
    case everybody
    /// The process is paused for a while.
    case pause
    /// One direction of one link is cut.
    case cut
    /// One direction of one link holds back its frames for a while, and then delivers them all at once, in any order.
    case clog
    /// All links from a node are cut, and each link to it may be.
    case isolate
    /// The process is paused and isolated, so it may resume without knowing what happened meanwhile.
    case freeze
    /// The monotonic clock jumps ahead.
    case clockJump
    /// The wall clock jumps forward or backward, on this node, a majority or all nodes.
    case wallJump
    /// The disk is full, or nearly, for a while.
    case fullDisk
    /// A node restarts with an empty disk. At most once per run, because two disks may hold the only copies of a record.
    case lostDisk
    /// Starts a checkpoint. That is not a fault, but a moment at which a fault can do harm.
    case checkpoint
    /// SIGKILL in the middle of one of the next writes. See ``ProcessKills``.
    case killWhileWriting
    /// A ``LinkFault``.
    case links
}
