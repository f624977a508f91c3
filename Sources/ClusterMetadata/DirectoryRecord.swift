public import Environment

/// A data directory that a node has had, and the first group that was made since.
public struct DirectoryRecord: Hashable, Sendable {
    public var directory: UInt64
    public var since: RaftGroupID

    public init(directory: UInt64, since: RaftGroupID) {
        self.directory = directory
        self.since = since
    }
}
