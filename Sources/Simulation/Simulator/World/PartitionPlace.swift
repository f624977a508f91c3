import Environment
import KafkaProtocol

/// A partition of one of the initial topics, as clients identify it.
struct PartitionPlace: Sendable {
    var topic: String
    var topicID: KafkaUUID
    var partition: Int32
    var group: RaftGroupID
    /// The topic's `max.message.bytes`.
    var messageBytesMax: Int
}

extension [PartitionPlace] {
    /// The topic names, without duplicates.
    var topicNames: [String] {
        var names: [String] = []
        for place in self where !names.contains(place.topic) { names.append(place.topic) }
        return names
    }
}
