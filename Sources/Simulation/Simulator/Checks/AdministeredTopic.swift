import KafkaProtocol

/// A model of a topic that a single client creates, changes and deletes, one operation at a time, so each response follows from the earlier
/// ones. If an operation's result is unknown, the model no longer applies and the client switches to a new name.
struct AdministeredTopic {
    /// The current incarnation of the topic.
    struct Living {
        var id: KafkaUUID
        var messageBytesMax: Int
        /// One for each partition.
        var partitions: [PartitionModel]
    }

    let name: String
    private(set) var living: Living?
    /// How many times a topic with this name was created.
    private(set) var lives = 0

    init(name: String) { self.name = name }

    /// Checks a CreateTopics response.
    mutating func created(
        _ code: ErrorCode, id: KafkaUUID, partitions: Int, messageBytesMax: Int
    ) throws(SimulationFailure) {
        switch (code, living) {
        case (.none, nil):
            lives += 1
            living = Living(
                id: id, messageBytesMax: messageBytesMax, partitions: (0..<partitions).map { Self.model(name, lives, $0) })
        case (.none, _?): throw failure("is made, and there is one")
        case (.topicAlreadyExists, nil): throw failure("exists, it says, and there is none")
        case (.topicAlreadyExists, _?): break
        // The disk is full, so nothing changed.
        case (.kafkaStorageError, _): break
        default: throw failure("cannot be made: \(code)")
        }
    }

    /// Checks the response to a CreateTopics with `validate_only`.
    func probed(_ code: ErrorCode) throws(SimulationFailure) {
        switch (code, living) {
        case (.none, nil), (.topicAlreadyExists, _?), (.notController, _), (.requestTimedOut, _), (.kafkaStorageError, _): break
        case (.none, _?): throw failure("could be made, it says, and there is one")
        case (.topicAlreadyExists, nil): throw failure("exists, it says, and there is none")
        default: throw failure("could not be made: \(code)")
        }
    }

    /// Checks a DeleteTopics response.
    mutating func deleted(_ code: ErrorCode) throws(SimulationFailure) {
        switch (code, living) {
        case (.none, _?): living = nil
        case (.none, nil): throw failure("is deleted, and there is none")
        case (.unknownTopicOrPartition, nil), (.unknownTopicId, nil): break
        case (.unknownTopicOrPartition, _?), (.unknownTopicId, _?): throw failure("is unknown, it says, and there is one")
        default: throw failure("cannot be deleted: \(code)")
        }
    }

    /// Checks a CreatePartitions response.
    mutating func grown(_ code: ErrorCode, to count: Int) throws(SimulationFailure) {
        switch (code, living) {
        case (.none, let topic?) where count > topic.partitions.count:
            living?.partitions += (topic.partitions.count..<count).map { Self.model(name, lives, $0) }
        case (.invalidPartitions, let topic?) where count <= topic.partitions.count: break
        case (.unknownTopicOrPartition, nil), (.kafkaStorageError, _): break
        default: throw failure("with \(living?.partitions.count ?? 0) partitions is to have \(count): \(code)")
        }
    }

    private static func model(_ name: String, _ life: Int, _ partition: Int) -> PartitionModel {
        PartitionModel(name: "\(name)-\(partition), \(life). of its name", retains: true)
    }

    func failure(_ text: String) -> SimulationFailure { SimulationFailure(.safety, "topic \(name) \(text)") }
}
