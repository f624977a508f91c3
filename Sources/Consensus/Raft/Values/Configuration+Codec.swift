import Environment
public import NIOCore

/// The encoding of a configuration, for `.configuration` entries and stored ``SnapshotMark``s: a version byte (1), then the voters,
/// outgoing voters and learners. Each list is a 16-bit count followed by 12 bytes per member (node, directory), big-endian.
extension Configuration {
    /// A longer list fails to decode. In practice a group has at most 7 voters, and at most one learner per node.
    public static let membersMax = 4096

    public func encode(into buffer: inout ByteBuffer) {
        buffer.writeInteger(UInt8(1))
        for list in [voters, outgoing, learners] {
            // Checked when proposed: see `proposeConfiguration`.
            buffer.writeInteger(UInt16(truncatingIfNeeded: list.count))
            for id in list {
                buffer.writeInteger(id.node.rawValue)
                buffer.writeInteger(id.directory)
            }
        }
    }

    /// Reads one configuration and moves the reader index past it.
    /// - Returns: nil if the bytes are malformed or have an unknown version. The reader index is then unspecified.
    public init?(reading buffer: inout ByteBuffer) {
        guard buffer.readInteger(as: UInt8.self) == 1 else { return nil }
        guard let voters = Self.readList(&buffer), let outgoing = Self.readList(&buffer), let learners = Self.readList(&buffer),
            !voters.isEmpty
        else { return nil }
        self.init(voters: voters, outgoing: outgoing, learners: learners)
    }

    /// Decodes an entry's payload. Nil unless the payload is exactly one configuration.
    public init?(decoding payload: ByteBuffer) {
        var rest = payload
        self.init(reading: &rest)
        if rest.readableBytes > 0 { return nil }
    }

    private static func readList(_ buffer: inout ByteBuffer) -> [VoterID]? {
        guard let count = buffer.readInteger(as: UInt16.self).map(Int.init), count <= membersMax, count * 12 <= buffer.readableBytes else {
            return nil
        }
        var list: [VoterID] = []
        list.reserveCapacity(count)
        for _ in 0..<count {
            guard let node = buffer.readInteger(as: Int32.self), let directory = buffer.readInteger(as: UInt64.self) else { return nil }
            list.append(VoterID(node: NodeID(node), directory: directory))
        }
        return list
    }
}
