import ClusterTools
import Foundation
import KafkaClient
import NIOCore

/// Reads the lines that ``RecordLine`` writes. An absent key or value is null, so an unknown field is an error: a misspelled `value` would
/// otherwise become a tombstone.
struct JSONRecords {
    private struct Problem: Error { var text: String }

    private struct FieldName: CodingKey {
        var stringValue: String
        var intValue: Int? { nil }

        init(stringValue: String) { self.stringValue = stringValue }
        init?(intValue: Int) { nil }
    }

    private struct Fields {
        private let container: KeyedDecodingContainer<FieldName>

        /// - Parameter ignored: fields that `consume` prints, and that are not part of the record.
        init(_ decoder: any Decoder, known: [String], ignored: Set<String> = []) throws {
            container = try decoder.container(keyedBy: FieldName.self)
            let names = container.allKeys.map(\.stringValue)
            if names.isEmpty { throw Problem(text: "the object is empty") }
            if let unknown = names.filter({ !known.contains($0) && !ignored.contains($0) }).min() {
                throw Problem(text: "unknown field '\(unknown.prefix(80))'; the fields are \(known.joined(separator: ", "))")
            }
        }

        func read<Value: Decodable>(_ name: String, _ expected: String) throws -> Value? {
            do {
                return try container.decodeIfPresent(Value.self, forKey: FieldName(stringValue: name))
            } catch let problem as Problem {
                throw problem
            } catch {
                throw Problem(text: "\(name) must be \(expected)")
            }
        }

        func base64(_ name: String) throws -> ByteBuffer? {
            guard let text: String = try read(name, "a string") else { return nil }
            guard let bytes = Data(base64Encoded: text) else { throw Problem(text: "\(name) is not valid base64") }
            return ByteBuffer(bytes: bytes)
        }

        /// The field as text, or its twin in base64.
        func bytes(_ name: String) throws -> ByteBuffer? {
            let text: String? = try read(name, "a string in UTF-8, or null")
            let binary = try base64(name + "Base64")
            if text != nil, binary != nil { throw Problem(text: "\(name) and \(name)Base64 exclude each other") }
            if text == nil, binary == nil, container.contains(FieldName(stringValue: name + "Decoded")) {
                throw Problem(text: "\(name)Decoded cannot be encoded again: keep \(name) or \(name)Base64")
            }
            return binary ?? text.map { ByteBuffer(string: $0) }
        }
    }

    private struct Header: Decodable {
        var header: RecordHeader

        init(from decoder: any Decoder) throws {
            let fields = try Fields(decoder, known: ["name", "nameBase64", "value", "valueBase64"])
            let text: String? = try fields.read("name", "a string")
            guard let name = try fields.base64("nameBase64") ?? text.map({ ByteBuffer(string: $0) }) else {
                throw Problem(text: "a header has no name")
            }
            header = RecordHeader(name: name, value: try fields.bytes("value"))
        }
    }

    private struct Line: Decodable {
        private static let known = ["topic", "partition", "timestamp", "key", "keyBase64", "value", "valueBase64", "headers"]
        private static let ignored: Set = [
            "offset", "keyDecoded", "valueDecoded", "keyError", "valueError", "keySchemaId", "valueSchemaId",
        ]

        var record: ProducerRecord

        init(from decoder: any Decoder) throws {
            let fields = try Fields(decoder, known: Self.known, ignored: Self.ignored)
            let headers: [Header]? = try fields.read("headers", "a list of objects with a name and a value")
            let topic: String? = try fields.read("topic", "a string")
            record = ProducerRecord(
                topic: topic ?? "", partition: try fields.read("partition", "a whole number"), key: try fields.bytes("key"),
                value: try fields.bytes("value"), headers: (headers ?? []).map(\.header),
                timestamp: try fields.read("timestamp", "a number of milliseconds since the epoch"))
            if record.partition ?? 0 < 0 { throw Problem(text: "partition must be 0 or more") }
            if record.timestamp ?? 0 < -1 { throw Problem(text: "timestamp must be 0 or more, or -1 for none") }
        }
    }

    private let common: ProducerRecord
    private let keepsPartitions: Bool
    private let decoder = JSONDecoder()
    private var lineCount = 0

    /// - Parameter common: its topic, partition and timestamp replace those of each line if they are set, and its headers are added.
    init(_ common: ProducerRecord, keepsPartitions: Bool) {
        self.common = common
        self.keepsPartitions = keepsPartitions
    }

    /// Skips blank lines.
    mutating func take(_ lines: [ByteBuffer]) throws -> [ProducerRecord] {
        var records: [ProducerRecord] = []
        for line in lines {
            lineCount += 1
            if line.readableBytesView.allSatisfy({ $0 == UInt8(ascii: " ") || $0 == UInt8(ascii: "\t") }) { continue }
            do {
                records.append(try record(line))
            } catch {
                let text = (error as? Problem)?.text ?? "expected one JSON object on each line, as `jq -c` writes them"
                throw KafkaClientError.invalid("line \(lineCount) of the input: \(text.plain())")
            }
        }
        return records
    }

    private func record(_ line: ByteBuffer) throws -> ProducerRecord {
        var record = try decoder.decode(Line.self, from: line.withUnsafeReadableBytes { Data($0) }).record
        if !common.topic.isEmpty { record.topic = common.topic }
        if record.topic.isEmpty { throw Problem(text: "the record has no topic, and the command names none") }
        record.partition = common.partition ?? (keepsPartitions ? record.partition : nil)
        record.timestamp = common.timestamp ?? record.timestamp
        record.headers += common.headers
        return record
    }
}
