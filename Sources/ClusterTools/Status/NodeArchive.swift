package import ClusterHealth
package import KafkaClient

/// How far the partitions that one node leads are archived.
package struct NodeArchive: Encodable, Equatable {
    var bytes: Int64
    var waitingBytes: Int64
    /// What its disk takes until producers are refused; nil if it does not tell.
    var diskRoomBytes: Int64?
    /// Why the store cannot be used: all partitions have the same trouble, as a rule.
    var trouble: String?

    /// - Returns: nil if it leads nothing that is archived.
    package init?(_ account: NodeAccount) {
        guard !account.archives.isEmpty else { return nil }
        bytes = account.archives.reduce(0) { $0 + $1.bytes }
        waitingBytes = account.archives.reduce(0) { $0 + $1.waitingBytes }
        diskRoomBytes = account.diskRoomBytes
        trouble = account.archives.compactMap(\.trouble).first
    }

    /// As the health verdict takes it.
    package var facts: NodeReport.Archive { .init(waitingBytes: waitingBytes, diskRoomBytes: diskRoomBytes, failure: trouble) }
}
