package import Environment
package import KafkaProtocol
package import NIOCore
package import Replication

/// The first thing each end of a connection says: first who dialled, then who was.
package struct PeerGreeting: Hashable, Sendable {
    /// The versions of the protocol that the node speaks.
    package var versions: ClosedRange<Int16>
    package var lane: PeerFrame.Lane
    /// Drawn by who dials: ties a bulk connection to the control connection beside it.
    package var link: UInt64
    /// Whom the greeting is for.
    package var to: NodeID
    package var introduction: PeerIntroduction
    /// Why the connection is closed after this; empty if it is not.
    package var refusal: String
    /// The feature levels that the node knows, and its cluster's.
    package var levels: PeerFeatures

    /// "MARTLET1". A Kafka server takes it for an API that does not exist, and closes the connection.
    static let magic: Int64 = 0x4D41_5254_4C45_5431
    /// Greetings are read before a version is agreed on: theirs never changes.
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

    /// For the layout. The versions of a hostile peer may stand in any order.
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
    /// - Returns: nil if it begins like no greeting at all: somebody who is no peer.
    package static func decode(_ bytes: ByteBuffer) throws(ProtocolError) -> PeerGreeting? {
        guard bytes.getInteger(at: bytes.readerIndex, as: Int64.self) == magic else { return nil }
        return try WireReader.open(bytes) { reader throws(ProtocolError) in
            _ = try reader.int64()
            // Newer nodes may have more to say behind it.
            return try PeerGreeting(from: &reader, version: version)
        }
    }

    /// The greeting with its length before it.
    package func encode(with writer: inout WireWriter) throws(ProtocolError) -> WireOutput {
        writer.beginFrame()
        writer.int64(Self.magic)
        write(to: &writer, version: Self.version)
        return try writer.takeFrame()
    }

    /// The newest version that both speak; nil if there is none.
    package func version(with own: ClosedRange<Int16>) -> Int16? {
        let newest = min(versions.upperBound, own.upperBound)
        return newest >= max(versions.lowerBound, own.lowerBound) ? newest : nil
    }

    /// Why the node that is greeted cannot talk to the one that greets; nil if it can.
    package func objection(
        of own: PeerIntroduction, versions ownVersions: ClosedRange<Int16> = PeerMessage.versions,
        features ownFeatures: PeerFeatures = PeerFeatures()
    ) -> String? {
        let (theirs, ours) = (introduction.voter.node, own.voter.node)
        if theirs.rawValue < 0 { return "\(theirs) is not a valid node id" }
        if to != ours { return "node \(theirs) expected node \(to) at the address of node \(ours)" }
        if introduction.voter == own.voter { return "node \(ours) has connected to itself" }
        if theirs == ours { return "two nodes have the id \(ours)" }
        if version(with: ownVersions) == nil {
            return
                "node \(theirs) supports \(Self.text(versions)) of the peer protocol, but node \(ours) supports \(Self.text(ownVersions)): upgrade one release at a time"
        }
        return introduction.objection(of: own) ?? ownFeatures.objection(to: theirs, knowing: levels)
            ?? levels.objection(to: ours, knowing: ownFeatures)
    }

    private static func text(_ versions: ClosedRange<Int16>) -> String {
        versions.count == 1 ? "version \(versions.lowerBound)" : "versions \(versions.lowerBound) to \(versions.upperBound)"
    }
}

extension PeerIntroduction {
    /// Why nodes that introduce themselves so cannot belong together; nil if they can.
    package func objection(of own: PeerIntroduction) -> String? {
        guard cluster != own.cluster, cluster != 0, own.cluster != 0 else { return nil }
        return
            "node \(voter.node) belongs to cluster \(String(cluster, radix: 16)), but node \(own.voter.node) belongs to cluster \(String(own.cluster, radix: 16))"
    }
}
