import Environment
import Foundation

/// A page of a directory, as the filer lists it. Go omits fields that are zero.
struct ImportListingJSON: Decodable {
    private struct Chunk: Decodable {
        enum CodingKeys: String, CodingKey {
            case id = "file_id"
            case size
            case writtenAt = "modified_ts_ns"
            case cipherKey = "cipher_key"
            case isManifest = "is_chunk_manifest"
        }

        var id: String?
        var size: Int?
        var writtenAt: Int64?
        var cipherKey: String?
        var isManifest: Bool?
    }

    private struct Entry: Decodable {
        enum CodingKeys: String, CodingKey {
            case path = "FullPath"
            case size = "FileSize"
            case content = "Content"
            case chunks
            case attributes = "Extended"
        }

        var path: String
        var size: UInt64?
        var content: String?
        var chunks: [Chunk]?
        var attributes: [String: Data?]?

        var obstacle: ImportFile.Obstacle? {
            guard let chunks, !chunks.isEmpty else { return (size ?? 0) > 0 || content?.isEmpty == false ? .indirect : nil }
            if chunks.contains(where: { $0.cipherKey?.isEmpty == false }) { return .encrypted }
            return chunks.contains { $0.isManifest == true } ? .indirect : nil
        }

        var offsets: ClosedRange<Int64>? {
            guard let lowest = number("offset_min"), let highest = number("offset_max"), lowest <= highest else { return nil }
            return lowest...highest
        }

        var sources: [String]? {
            guard let list = attributes?["sources"] ?? nil,
                case .success(let names) = Result(catching: { try JSONDecoder().decode([String].self, from: list) })
            else { return nil }
            return names
        }

        private func number(_ name: String) -> Int64? {
            guard let bytes = attributes?[name] ?? nil, bytes.count == 8 else { return nil }
            return bytes.reduce(0) { $0 << 8 | Int64($1) }
        }
    }

    private enum CodingKeys: String, CodingKey {
        case entries = "Entries"
        case hasMore = "ShouldDisplayLoadMore"
    }

    private var entries: [Entry]?
    var hasMore: Bool

    var files: [ImportFile] {
        (entries ?? []).map { entry in
            var file = ImportFile(name: String(entry.path.split(separator: "/").last ?? ""))
            file.chunks = (entry.chunks ?? []).map {
                ImportFile.Chunk(id: $0.id ?? "", size: $0.size ?? 0, writtenAt: $0.writtenAt ?? 0)
            }
            file.obstacle = entry.obstacle
            file.claimedOffsets = entry.offsets
            file.sources = entry.sources
            return file
        }
    }
}

/// A topic's `topic.conf`. Protobuf's JSON has numbers of 64 bits as strings.
struct ImportTopicJSON: Decodable {
    private struct Assignment: Decodable {
        struct Partition: Decodable {
            var ringSize: Int32?
            var rangeStart: Int32?
            var rangeStop: Int32
            var unixTimeNs: String
        }

        var partition: Partition
        var leaderBroker: String?
    }

    private struct Table: Decodable {
        var namespace: String?
        var name: String?
    }

    private struct Retention: Decodable {
        var retentionSeconds: String?
        var enabled: Bool?
    }

    private struct RecordType: Decodable {
        struct Field: Decodable {
            var name: String?
            var isRequired: Bool?
        }

        var fields: [Field]?
    }

    private var messageRecordType: RecordType?
    private var brokerPartitionAssignments: [Assignment]?
    private var retention: Retention?
    private var schemaFormat: String?
    private var table: Table?

    private var assignmentsInOrder: [Assignment] {
        (brokerPartitionAssignments ?? []).sorted { $0.partition.rangeStart ?? 0 < $1.partition.rangeStart ?? 0 }
    }

    /// In the order of Kafka's partition numbers.
    var assignments: [MQAssignment] {
        assignmentsInOrder.map { stored in
            var assignment = MQAssignment()
            assignment.leaderBroker = stored.leaderBroker ?? ""
            assignment.partition.ringSize = stored.partition.ringSize ?? 0
            assignment.partition.rangeStart = stored.partition.rangeStart ?? 0
            assignment.partition.rangeStop = stored.partition.rangeStop
            assignment.partition.unixTimeNs = Int64(stored.partition.unixTimeNs) ?? 0
            return assignment
        }
    }

    /// Nil while the topic has no partitions.
    func layout(in directory: String) -> ImportLayout? {
        func padded(_ number: Int32) -> String { String(repeating: "0", count: max(0, 4 - "\(number)".count)) + "\(number)" }
        let partitions = assignmentsInOrder.map(\.partition)
        guard let generation = partitions.first.flatMap({ Int64($0.unixTimeNs) }) else { return nil }
        let directories = partitions.map {
            "\(directory)/v\(RecordTimes.name(generation))/\(padded($0.rangeStart ?? 0))-\(padded($0.rangeStop))"
        }
        let seconds = retention?.enabled == true ? retention?.retentionSeconds.flatMap { Int64($0) } : nil
        var layout = ImportLayout(generation: generation, directories: directories, retentionSeconds: seconds)
        layout.originalCount = max(1, partitions.count { $0.rangeStop <= PartitionRange.ringSize })
        let fields = messageRecordType?.fields ?? []
        layout.columns = Set(fields.compactMap(\.name))
        // The gateway names no format if a consumer comes before the first producer. But it marks fields as required, which SeaweedMQ's
        // Go client does not.
        layout.isTypedByGateway = schemaFormat?.isEmpty == false || fields.contains { $0.isRequired == true }
        layout.table = table.map { "\($0.namespace ?? "").\($0.name ?? "")" }
        return layout
    }
}

/// An offset, as SeaweedMQ's Kafka gateway stores it.
struct ImportCommitJSON: Decodable {
    /// The format also has positions that are times. The gateway writes none, and they must not be taken for offsets.
    private enum Kind: String, Decodable { case offset }

    private enum CodingKeys: String, CodingKey {
        case type, value, metadata
        case committedAt = "committed_at"
    }

    private var type: Kind
    private var value: Int64
    private var committedAt: Int64
    private var metadata: String?

    var commit: ImportCommit { ImportCommit(offset: value, committedAt: committedAt, metadata: metadata ?? "") }
}
