import KafkaClient

/// How far the partitions that one node leads are archived.
struct NodeArchive: Encodable, Equatable {
    var bytes: Int64
    var waitingBytes: Int64
    /// What its disk takes until producers are refused; nil if it does not tell.
    var diskRoomBytes: Int64?
    /// Why the store cannot be used: all partitions have the same trouble, as a rule.
    var trouble: String?

    /// - Returns: nil if it leads nothing that is archived.
    init?(_ account: NodeAccount) {
        guard !account.archives.isEmpty else { return nil }
        bytes = account.archives.reduce(0) { $0 + $1.bytes }
        waitingBytes = account.archives.reduce(0) { $0 + $1.waitingBytes }
        diskRoomBytes = account.diskRoomBytes
        trouble = account.archives.compactMap(\.trouble).first
    }

    /// A store that is only slow is worth a word when more waits for it than the disk still takes.
    func warning(of node: Int32) -> String? {
        guard trouble != nil || waitingBytes > diskRoomBytes ?? .max else { return nil }
        let what = trouble.map { "cannot archive: \($0)" } ?? "archives more slowly than records arrive"
        let room =
            diskRoomBytes.map { ", and produce requests will be rejected after \(ByteSize.rounded($0)) more is written to its disk" } ?? ""
        return "node \(node) \(what); \(ByteSize.rounded(waitingBytes)) waiting for upload\(room)"
    }
}
