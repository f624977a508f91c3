package import Environment

/// The status that a node reports about itself. A node of an older release leaves some of it empty.
package struct NodeReport: Sendable {
    package struct Certificate: Sendable {
        /// Nil for the certificate that the node presented to the client.
        package var file: String?
        package var end: WallTime

        package init(file: String?, end: WallTime) {
            self.file = file
            self.end = end
        }

        /// Whether it is from a setting that holds the PEM text. A node names that setting in place of a file.
        var isText: Bool { ["ssl.keystore.certificate.chain", "ssl.truststore.certificates"].contains { file?.hasSuffix($0) == true } }

        /// Whole days until it expires; negative if it has expired.
        package func daysLeft(at now: WallTime) -> Int64 {
            Int64(((Double(end.milliseconds) - Double(now.milliseconds)) / 86_400_000).rounded(.down))
        }
    }

    /// Tiered storage of the partitions that the node leads.
    package struct Archive: Sendable {
        package var waitingBytes: Int64
        /// Bytes that the disk accepts before produce requests are rejected; nil if unknown.
        package var diskRoomBytes: Int64?
        /// Why the last upload failed.
        package var failure: String?

        package init(waitingBytes: Int64, diskRoomBytes: Int64?, failure: String?) {
            self.waitingBytes = waitingBytes
            self.diskRoomBytes = diskRoomBytes
            self.failure = failure
        }

        /// Nil if uploads work. A slow store is a problem only when more data waits for it than still fits on the disk.
        package func warning(of node: NodeID) -> String? {
            guard failure != nil || waitingBytes > diskRoomBytes ?? .max else { return nil }
            let what = failure.map { "cannot archive: \($0)" } ?? "archives more slowly than records arrive"
            let room = diskRoomBytes.map { ", and produce requests will be rejected after \(roundedSize($0)) more is written to its disk" }
            return "node \(node) \(what); \(roundedSize(waitingBytes)) waiting for upload\(room ?? "")"
        }
    }

    /// The other nodes with which it has contact; nil if not reported.
    package var peers: [NodeID]?
    /// The time since its last contact with the controller.
    package var metadataAge: Duration?
    package var certificates: [Certificate] = []
    /// Partitions that it cannot compact, by name.
    package var compactionFailures: [(partition: String, cause: String)] = []
    package var archive: Archive?
    /// The verdict adds the node's id, and passes unknown kinds through.
    package var problems: [NodeProblem] = []

    package init(peers: [NodeID]?) { self.peers = peers }
}
