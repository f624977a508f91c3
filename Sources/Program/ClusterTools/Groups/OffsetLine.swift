import DisplayText
package import KafkaClient
import KafkaProtocol
import NodeConfig

/// A committed offset in a file: as a line of JSON, or of the CSV that Kafka's own tool (`kafka-consumer-groups --export`) writes:
/// `topic,partition,offset`, or `group,topic,partition,offset` for several groups.
package struct OffsetLine: Codable, Equatable {
    package enum Format: String, CaseIterable {
        case json, csv
    }

    struct Malformed: Error, CustomStringConvertible {
        var description: String

        init(_ description: String) { self.description = description }

        init(line: Int, _ cause: String) { description = "line \(line): \(cause)" }
    }

    /// Nil in CSV of a single group.
    package var group: String?
    package var topic: String
    package var partition: Int32
    package var offset: Int64
    /// Informational only. An import ignores it, because another cluster has other epochs.
    package var leaderEpoch: Int32?
    package var metadata: String?
    /// The id of the cluster that the offset was exported from. It tells an import whether to translate the offset.
    package var cluster: String?
    /// True for the start offset of a share group. CSV cannot say so.
    package var isShare: Bool?

    package init(
        group: String? = nil, topic: String, partition: Int32, offset: Int64, leaderEpoch: Int32? = nil, metadata: String? = nil,
        cluster: String? = nil
    ) {
        self.group = group
        self.topic = topic
        self.partition = partition
        self.offset = offset
        self.leaderEpoch = leaderEpoch
        self.metadata = metadata
        self.cluster = cluster
    }

    package var place: TopicPartition { TopicPartition(topic, partition) }

    /// Whether the line names this group, or none.
    package func belongs(to name: String) -> Bool { group?.hasSameBytes(as: name) ?? true }

    /// As Kafka's tool writes it: no header, quotes only where needed. A topic's name needs none.
    package var csv: String {
        ([group.map { ShownName($0).csvCell }, topic].compactMap { $0 } + ["\(partition)", "\(offset)"]).joined(separator: ",")
    }

    /// About a million offsets. A larger file is rejected, and the user can split it.
    private static let fileBytesMax = 64 << 20

    /// Reads the offsets in a file that was named on the command line. `-` is standard input.
    package static func readFile(_ path: String, note: (String) -> Void) throws -> [OffsetLine] {
        do {
            let text = try path == "-" ? TextFile.readStandardInput(bytesMax: fileBytesMax) : TextFile.read(path, bytesMax: fileBytesMax)
            return try read(text, note: note)
        } catch let problem as FileProblem {
            throw KafkaClientError.invalid("cannot read \(path): \(problem)")
        } catch let malformed as Malformed {
            throw KafkaClientError.invalid("\(path): \(malformed)")
        }
    }

    /// Parses a file's text: a table of Kafka's tool if it has such a heading, else JSON or CSV according to its first character.
    /// - Parameter note: is told about rows that have no offset.
    static func read(_ text: String, note: (String) -> Void = { _ in }) throws(Malformed) -> [OffsetLine] {
        let isJSON = text.first { !$0.isWhitespace }.map { "{[".contains($0) } ?? false
        let lines: [OffsetLine]
        if OffsetsTable.isTable(text) {
            lines = try OffsetsTable.read(text, note: note)
        } else {
            lines = isJSON ? try OffsetObjects.read(text) : try OffsetsCSV.read(text)
        }
        var offsets: [Name?: [TopicPartition: Int64]] = [:]
        for line in lines {
            let other = offsets[line.group.map(Name.init), default: [:]].updateValue(line.offset, forKey: line.place)
            guard other == nil || other == line.offset else {
                throw Malformed(
                    "partition \(line.place) is listed twice, with offsets \(other ?? 0) and \(line.offset): remove one of them")
            }
        }
        return lines
    }
}
