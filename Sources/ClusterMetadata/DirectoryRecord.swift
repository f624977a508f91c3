public import Environment

/// A data directory that a node has had. `since` is the first Raft group id that was assigned after the node registered with it.
public struct DirectoryRecord: Hashable, Sendable {
    public var directory: UInt64
    public var since: RaftGroupID

    public init(directory: UInt64, since: RaftGroupID) {
        self.directory = directory
        self.since = since
    }
}
