import KafkaMessages
import KafkaProtocol

extension ClassicMembership {
    /// The last generation's subscription under its selected protocol. Parses every member's metadata.
    var subscription: GroupSubscription {
        if members.isEmpty { return .none }
        guard protocolType == "consumer" else { return .opaque }
        var topics: Set<String> = []
        for member in members.values {
            guard let chosen = member.protocols.first(where: { Name($0.name) == protocolName.map(Name.init) }),
                let parsed = ConsumerProtocolBytes.parse(ConsumerProtocolSubscription.self, from: chosen.metadata)
            else { return .unreadable }
            topics.formUnion(parsed.message.topics)
        }
        return .topics(topics)
    }
}
