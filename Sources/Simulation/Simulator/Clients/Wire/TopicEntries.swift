import KafkaMessages
import KafkaProtocol

/// A request's entry for a topic name and some of its partitions.
protocol NamedTopicEntry: WireStruct {
    associatedtype Item
    var name: String { get set }
    var partitions: [Item] { get set }
}

extension NamedTopicEntry {
    init(name: String, partitions: [Item]) {
        self.init()
        self.name = name
        self.partitions = partitions
    }
}

extension AddPartitionsToTxnRequest.AddPartitionsToTxnTopic: NamedTopicEntry {}
extension AlterPartitionReassignmentsRequest.ReassignableTopic: NamedTopicEntry {}
extension DeleteRecordsRequest.DeleteRecordsTopic: NamedTopicEntry {}
extension ListOffsetsRequest.ListOffsetsTopic: NamedTopicEntry {}
extension OffsetCommitRequest.OffsetCommitRequestTopic: NamedTopicEntry {}
extension OffsetDeleteRequest.OffsetDeleteRequestTopic: NamedTopicEntry {}
extension TxnOffsetCommitRequest.TxnOffsetCommitRequestTopic: NamedTopicEntry {}

/// A request's entry for a topic id and some of its partitions.
protocol IdentifiedTopicEntry: WireStruct {
    associatedtype Item
    var topicId: KafkaUUID { get set }
    var partitions: [Item] { get set }
}

extension IdentifiedTopicEntry {
    init(topicId: KafkaUUID, partitions: [Item]) {
        self.init()
        self.topicId = topicId
        self.partitions = partitions
    }
}

extension ConsumerGroupHeartbeatRequest.TopicPartitions: IdentifiedTopicEntry {}
extension FetchRequest.FetchTopic: IdentifiedTopicEntry {}
extension OffsetCommitRequest.OffsetCommitRequestTopic: IdentifiedTopicEntry {}
extension ShareAcknowledgeRequest.Topic: IdentifiedTopicEntry {}
extension ShareFetchRequest.ForgottenTopicsData: IdentifiedTopicEntry {}
extension ShareFetchRequest.Topic: IdentifiedTopicEntry {}

/// A topic in either form of OffsetFetch.
protocol OffsetFetchTopicEntry: WireStruct {
    var name: String { get set }
    var partitionIndexes: [Int32] { get set }
}

extension OffsetFetchTopicEntry {
    init(name: String, partitionIndexes: [Int32]) {
        self.init()
        self.name = name
        self.partitionIndexes = partitionIndexes
    }
}

extension OffsetFetchRequest.OffsetFetchRequestTopic: OffsetFetchTopicEntry {}
extension OffsetFetchRequest.OffsetFetchRequestTopics: OffsetFetchTopicEntry {}
