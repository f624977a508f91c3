import KafkaMessages
import KafkaProtocol
import NIOCore

/// Which topics a group's members consume, as far as it can be known: only consumers' metadata is read.
enum GroupSubscription: Equatable {
    /// No members.
    case none
    case topics(Set<String>)
    /// Consumers, one of which told it in a form that cannot be read: any topic may be among theirs.
    case unreadable
    /// Members of another protocol type (`connect`, ...).
    case opaque

    /// Whether offsets of the topic may be in use.
    func includes(_ topic: String) -> Bool {
        switch self {
        case .none: false
        case .topics(let topics): topics.contains(topic)
        case .unreadable, .opaque: true
        }
    }
}

extension GroupImage {
    /// Of the last generation, by the protocol it voted for. Reads every member's metadata.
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

    /// A subscription of a version that we do not know begins as the newest that we do.
    private static func topics(of metadata: Bytes) throws(ProtocolError) -> [String] {
        try WireReader.open(ByteBuffer(bytes: metadata)) { reader throws(ProtocolError) in
            let version = try reader.int16()
            guard version >= 0 else { throw .unsupportedVersion(version) }
            let known = min(version, ConsumerProtocolSubscription.versions.upperBound)
            return try ConsumerProtocolSubscription(from: &reader, version: known).topics
        }
    }
}
