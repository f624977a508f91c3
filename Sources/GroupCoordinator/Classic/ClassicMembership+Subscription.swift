import KafkaMessages
import KafkaProtocol
import NIOCore

extension ClassicMembership {
    /// The last generation's subscription under its selected protocol. Parses every member's metadata.
    var subscription: GroupSubscription {
        if members.isEmpty { return .none }
        guard protocolType == "consumer" else { return .opaque }
        var topics: Set<String> = []
        for member in members.values {
            guard let chosen = member.protocols.first(where: { Name($0.name) == protocolName.map(Name.init) }) else { return .unreadable }
            do throws(ProtocolError) {
                topics.formUnion(try Self.topics(of: chosen.metadata))
            } catch {
                return .unreadable
            }
        }
        return .topics(topics)
    }

    /// An unknown version is parsed as the newest known one, because later versions only append fields.
    private static func topics(of metadata: Bytes) throws(ProtocolError) -> [String] {
        try WireReader.open(ByteBuffer(bytes: metadata)) { reader throws(ProtocolError) in
            let version = try reader.int16()
            guard version >= 0 else { throw .unsupportedVersion(version) }
            let known = min(version, ConsumerProtocolSubscription.versions.upperBound)
            return try ConsumerProtocolSubscription(from: &reader, version: known).topics
        }
    }
}
