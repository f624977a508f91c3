package import Environment
package import KafkaProtocol
package import NIOCore
package import Replication

/// The first message in each direction of a connection. The connecting node sends its greeting first.
package struct PeerGreeting: Hashable, Sendable {
    /// The versions of the protocol that the node speaks.
    package var versions: ClosedRange<Int16>
    package var lane: PeerFrame.Lane
    /// A random id from the connecting node, which pairs a bulk connection with its control connection.
    package var link: UInt64
    /// The intended recipient.
    package var to: NodeID
    package var introduction: PeerIntroduction
    /// Why the connection is closed after this; empty if it is not.
    package var refusal: String
    /// The feature levels that the node knows, and its cluster's.
    package var levels: PeerFeatures

    /// "MARTLET1". A Kafka broker reads it as an unknown API key, and closes the connection.
    static let magic: Int64 = 0x4D41_5254_4C45_5431
    /// Greetings are read before version negotiation, so their version never changes.
    private static let version: Int16 = 1

    package init(
        versions: ClosedRange<Int16> = PeerMessage.versions, lane: PeerFrame.Lane, link: UInt64, to: NodeID, introduction: PeerIntroduction,
        refusal: String = "", levels: PeerFeatures = PeerFeatures()
    ) {
        self.versions = versions
        self.lane = lane
        self.link = link
        self.to = to
        self.introduction = introduction
        self.refusal = refusal
        self.levels = levels
    }

    /// For the generated decoder. A hostile peer may send the versions in either order.
    init(
        oldest: Int16, newest: Int16, lane: PeerFrame.Lane, link: UInt64, to: NodeID, introduction: PeerIntroduction, refusal: String,
        levels: PeerFeatures
    ) {
        self.init(
            versions: min(oldest, newest)...max(oldest, newest), lane: lane, link: link, to: to, introduction: introduction,
            refusal: refusal, levels: levels)
    }

    var oldest: Int16 { versions.lowerBound }
    var newest: Int16 { versions.upperBound }

    /// Reads the first frame of a connection, without its length.
    ///
    /// - Returns: nil if the magic number is missing, which means that the sender is not a Martlet node.
    package static func decode(_ bytes: ByteBuffer) throws(ProtocolError) -> PeerGreeting? {
        guard bytes.getInteger(at: bytes.readerIndex, as: Int64.self) == magic else { return nil }
        return try WireReader.open(bytes) { reader throws(ProtocolError) in
            _ = try reader.int64()
            // Ignore trailing bytes: newer nodes may add fields.
            return try PeerGreeting(from: &reader, version: version)
        }
    }

    /// The greeting with its length before it.
    /// - Parameter padding: the number of zero bytes after it, which every release ignores.
    package func encode(with writer: inout WireWriter, padding: Int = 0) throws(ProtocolError) -> WireOutput {
        writer.beginFrame()
        writer.int64(Self.magic)
        write(to: &writer, version: Self.version)
        for _ in 0..<padding { writer.int8(0) }
        return try writer.takeFrame()
    }

    /// The newest version that both speak; nil if there is none.
    package func version(with own: ClosedRange<Int16>) -> Int16? {
        let newest = min(versions.upperBound, own.upperBound)
        return newest >= max(versions.lowerBound, own.lowerBound) ? newest : nil
    }

    /// Why the recipient must reject the sender of this greeting; nil if they are compatible.
    package func objection(
        of own: PeerIntroduction, versions ownVersions: ClosedRange<Int16> = PeerMessage.versions,
        features ownFeatures: PeerFeatures = PeerFeatures()
    ) -> String? {
        let theirs = introduction.voter.node
        let ours = own.voter.node
        if theirs.rawValue < 0 { return "\(theirs) is not a valid node id" }
        if to != ours { return "node \(theirs) expected node \(to) at the address of node \(ours)" }
        if introduction.voter == own.voter { return "node \(ours) has connected to itself" }
        if theirs == ours { return "two nodes have the id \(ours)" }
        if version(with: ownVersions) == nil {
            return "node \(theirs) supports \(Self.text(versions)) of the peer protocol, but node \(ours) supports "
                + "\(Self.text(ownVersions)): \(FeatureLevel.waysFromOlderReleases)"
        }
        return introduction.objection(of: own) ?? ownFeatures.objection(to: theirs, knowing: levels)
            ?? levels.objection(to: ours, knowing: ownFeatures.announced)
    }

    private static func text(_ versions: ClosedRange<Int16>) -> String {
        versions.count == 1 ? "version \(versions.lowerBound)" : "versions \(versions.lowerBound) to \(versions.upperBound)"
    }
}

extension PeerIntroduction {
    /// An error message if the nodes belong to different clusters; otherwise nil.
    package func objection(of own: PeerIntroduction) -> String? {
        guard cluster != own.cluster, cluster != 0, own.cluster != 0 else { return nil }
        return
            "node \(voter.node) belongs to cluster \(String(cluster, radix: 16)), but node \(own.voter.node) belongs to cluster \(String(own.cluster, radix: 16))"
    }
}
