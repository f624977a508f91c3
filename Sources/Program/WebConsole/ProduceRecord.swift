import Authorization
import Browsing
import ClusterTools
import Foundation
import KafkaClient
import KafkaRecords
import NIOCore
import RecordFormats

/// Writes one typed record, as plain text or encoded with a registered schema.
struct ProduceRecord: ConsoleAction {
    /// The schema with which the JSON of a key or a value is encoded.
    struct SchemaChoice: Decodable {
        var subject: String
        /// Nil for the latest.
        var version: Int?
        /// The Protobuf message; nil for the first.
        var message: String?
    }

    private static let advice = "Encode it with a subject's schema, or choose to write plain text anyway"

    var topic: String
    var partition: Int32?
    var key: String?
    var value: String?
    var headers: [ConsoleChanges.Pair]?
    var keySchema: SchemaChoice?
    var valueSchema: SchemaChoice?
    /// Write plain text even if the topic has a schema.
    var ignoreSchema: Bool?

    func make(_ client: KafkaClient, as guest: WebConsole.Guest) async throws -> String {
        let found = try await client.topic(topic)
        var record = ProducerRecord(
            topic: topic, key: key.map { ByteBuffer(string: $0) }, value: value.map { ByteBuffer(string: $0) },
            headers: (headers ?? []).map { RecordHeader($0.name, $0.value) })
        if let keySchema, key != nil { try await encode(.key, of: &record, with: keySchema, client, guest) }
        if let valueSchema, value != nil { try await encode(.value, of: &record, with: valueSchema, client, guest) }
        if ignoreSchema != true { try await rejectPlainText(in: record, client, guest) }
        let byKey = record.key.map { Partitioner.partition(of: $0.readableBytesView, count: Int32(max(1, found.partitions.count))) }
        let partition = partition ?? byKey ?? found.keylessPartitions.randomElement() ?? 0
        var batch = RecordBatchBuilder()
        try batch.append(
            key: record.key, value: record.value, timestamp: Int64(Date().timeIntervalSince1970 * 1000), headers: record.headers)
        let place = try await client.produce(try batch.finish(), to: topic, partition: partition, timeout: .seconds(10))
        return "wrote a record to \(topic)-\(partition) at offset \(place.baseOffset)"
    }

    private func encode(
        _ part: RecordPart, of record: inout ProducerRecord, with choice: SchemaChoice, _ client: KafkaClient, _ guest: WebConsole.Guest
    ) async throws {
        let registry = try await registry(for: choice.subject, client, guest)
        do {
            try await SubjectEncoder(choice.subject, version: choice.version, message: choice.message, isKey: part == .key, registry)
                .encode(&record, position: nil)
        } catch let error as FormatError {
            throw ConsoleProblem(error.isOfRegistry ? .unavailable : .badRequest, "nothing was written: \(error)")
        }
    }

    /// The registry with which the console also decodes the record.
    private func registry(for subject: String, _ client: KafkaClient, _ guest: WebConsole.Guest) async throws -> RegistryClient {
        guard !subject.isEmpty else { throw ConsoleProblem(.badRequest, "the subject is empty") }
        guard let schemas = guest.outside, let outside = schemas.registry.outside else { return try guest.builtInRegistry(client) }
        // All viewers share that registry's login, and an encoding error names fields.
        guard SchemaPages.topic(of: subject, among: [topic]) != nil, try await TopicPermissions(of: topic, client).allow(.write) else {
            throw ConsoleProblem(
                .forbidden, "with an outside registry, you need Write on the topic, and a subject named after it, such as \(topic)-value")
        }
        guard schemas.allows(subject) else { throw ConsoleProblem(.forbidden, "no ACL allows this user Read on subject '\(subject)'") }
        return RegistryClient(outside, patience: .seconds(5))
    }

    private func rejectPlainText(in record: ProducerRecord, _ client: KafkaClient, _ guest: WebConsole.Guest) async throws {
        let plain = try RecordPart.allCases.filter { try RecordRuns.hasPlain($0, in: [record]) }
        let part: RecordPart?
        do {
            part = try await PlainTextCheck(client, registry: guest.registry(client)).partsWithSchema(among: plain, of: topic).first
        } catch {
            throw ConsoleProblem(.unavailable, "nothing was written: \(topic) may have a schema (\(error)). \(Self.advice)")
        }
        guard let part else { return }
        throw ConsoleProblem(.badRequest, "nothing was written: \(PlainTextCheck.problem(with: part, of: topic)). \(Self.advice)")
    }
}
