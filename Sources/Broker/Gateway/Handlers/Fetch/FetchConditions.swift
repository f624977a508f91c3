import Environment
import KafkaMessages

/// What the result of a read depends on, other than the replica and the ``FetchTarget``. When any of it changes, a fetch session reads
/// its idle partitions again.
struct FetchConditions: Equatable, Sendable {
    /// Covers topics, replicas, racks and ACLs.
    var metadataVersion: UInt64
    /// Covers the client's address and its listener.
    var connection: ConnectionID
    var principal: Principal
    var isolationLevel: Int8
    var rack: String
}

extension FetchConditions {
    /// Only so much of a rack id is compared, because the session retains it.
    private static let rackBytesMax = 1024

    init(_ message: FetchRequest, _ request: Request, metadataVersion: UInt64) {
        self.init(
            metadataVersion: metadataVersion, connection: request.connection.id, principal: request.connection.principal,
            isolationLevel: message.isolationLevel, rack: String(decoding: message.rackId.utf8.prefix(Self.rackBytesMax), as: UTF8.self))
    }
}
