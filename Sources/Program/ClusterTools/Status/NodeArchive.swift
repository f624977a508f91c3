package import ClusterHealth
package import KafkaClient

/// The state of tiered storage for the partitions that one node leads.
package struct NodeArchive: Encodable, Equatable {
    var bytes: Int64
    var waitingBytes: Int64
    /// The disk space left before producers are rejected; nil if the node does not report it.
    var diskRoomBytes: Int64?
    /// Why the object store cannot be used. All partitions usually have the same error.
    var trouble: String?

    /// - Returns: nil if the node leads no partition with tiered storage.
    package init?(_ account: NodeAccount) {
        guard !account.archives.isEmpty else { return nil }
        bytes = account.archives.reduce(0) { $0 + $1.bytes }
        waitingBytes = account.archives.reduce(0) { $0 + $1.waitingBytes }
        diskRoomBytes = account.diskRoomBytes
        trouble = account.archives.compactMap(\.trouble).first
    }

    /// The input for the health verdict.
    package var facts: NodeReport.Archive { .init(waitingBytes: waitingBytes, diskRoomBytes: diskRoomBytes, failure: trouble) }
}
