import Coordination
import Environment
import KafkaProtocol
import Raft
import Testing

@testable import ClusterMetadata

/// The metadata's log after an unclean election that has lost entries in its middle.
struct MetadataGapTests {
    private func partitions(_ numbers: UInt64...) -> [PartitionRecord] {
        numbers.map { PartitionRecord(group: RaftGroupID(RaftGroupID.firstPartition.rawValue + $0), replicas: [NodeID(1)]) }
    }

    private func id(_ number: UInt64) -> KafkaUUID { KafkaUUID(high: 1, low: number) }

    private func create(_ name: String, _ number: UInt64) -> MetadataCommand {
        .createTopic(TopicRecord(name: name, id: id(number), partitions: partitions(number), configs: [:]))
    }

    /// - Parameter commands: nil is a lost one.
    /// - Parameter firstTerm: how many of them the first leader has logged.
    /// - Returns: the partitions of each topic.
    private func replay(_ commands: [MetadataCommand?], firstTerm: Int = .max) throws -> [String: [PartitionRecord]] {
        let entries = commands.enumerated().compactMap { number, command in
            let term = Term(number < firstTerm ? 1 : 2)
            return command.map { LogEntry(index: LogIndex(UInt64(number + 1)), term: term, kind: .normal, payload: $0.encoded(at: .first)) }
        }
        var image = MetadataImage()
        for entry in image.bridgeGaps(in: entries, after: .zero) { image.replay(try MetadataCommand(decoding: entry.payload)) }
        return Dictionary(uniqueKeysWithValues: image.topics.values.map { ($0.name, $0.partitions) })
    }

    @Test func aTopicReplacesItsNamesakeWhoseDeletionIsLost() throws {
        #expect(try replay([create("a", 0), nil, create("a", 1)]) == ["a": partitions(1)])
    }

    @Test func aDeposedLeadersTopicSharesNoRaftGroupWithALaterOne() throws {
        let later = MetadataCommand.createTopic(TopicRecord(name: "y", id: id(9), partitions: partitions(1), configs: [:]))
        let commands = [create("a", 0), create("x", 1), .deleteTopic(id: id(0)), nil, later]
        #expect(try replay(commands, firstTerm: 3) == ["a": partitions(0), "y": partitions(1)])
    }

    @Test func noPartitionTakesTheNumberOfALostOne() throws {
        let later: [MetadataCommand?] = [
            create("b", 2), .addPartitions(topic: id(2), partitions(3)), .addPartitions(topic: id(0), partitions(4)),
        ]
        #expect(try replay([create("a", 0), nil] + later) == ["a": partitions(0), "b": partitions(2, 3)])
        #expect(try replay([create("a", 0), nil, .addPartitions(topic: id(0), partitions(2))]) == ["a": partitions(0)])
    }

    @Test func partitionsAreAddedAfterAGapThatHadNone() throws {
        #expect(try replay([create("a", 0), nil, .addPartitions(topic: id(0), partitions(1))]) == ["a": partitions(0, 1)])
    }
}
