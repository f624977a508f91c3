import Browsing
import DisplayText
import Foundation
package import KafkaClient
package import NIOCore
import RecordFormats

/// Reads the JSON that ``RecordLine``, `kcat -J` and `rpk topic consume` write. An absent key or value is null, so an unknown field is an
/// error: a misspelled `value` would otherwise become a tombstone.
package struct JSONRecords {
    private struct Problem: Error { var text: String }

    private struct FieldName: CodingKey {
        var stringValue: String
        var intValue: Int? { nil }

        init(stringValue: String) { self.stringValue = stringValue }
        init?(intValue: Int) { nil }
    }

    private struct Fields {
        private let container: KeyedDecodingContainer<FieldName>

        /// - Parameter ignored: further fields, which are accepted but not suggested.
        init(_ decoder: any Decoder, known: [String], ignored: Set<String> = []) throws {
            container = try decoder.container(keyedBy: FieldName.self)
            let names = container.allKeys.map(\.stringValue)
            if names.isEmpty { throw Problem(text: "the object is empty") }
            if let unknown = names.filter({ !known.contains($0) && !ignored.contains($0) }).min() {
                throw Problem(text: "unknown field '\(unknown.prefix(80))'; the fields are \(known.joined(separator: ", "))")
            }
        }

        func has(_ name: String) -> Bool { container.contains(FieldName(stringValue: name)) }

        /// The name under which the object has a field that another tool calls `alias`.
        func name(_ name: String, or alias: String) throws -> String {
            guard has(alias) else { return name }
            if has(name) || has(name + "Base64") { throw Problem(text: "\(name) and \(alias) exclude each other") }
            return alias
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
            return binary ?? text.map { ByteBuffer(string: $0) }
        }
    }

    private struct Header: Decodable {
        var header: RecordHeader

        init(from decoder: any Decoder) throws {
            let fields = try Fields(decoder, known: ["name", "nameBase64", "value", "valueBase64"], ignored: ["key"])
            let text: String? = try fields.read(fields.name("name", or: "key"), "a string")
            guard let name = try fields.base64("nameBase64") ?? text.map({ ByteBuffer(string: $0) }) else {
                throw Problem(text: "a header has no name")
            }
            header = RecordHeader(name: name, value: try fields.bytes("value"))
        }
    }

    /// A list of objects, or kcat's list in which names and values alternate.
    private struct Headers: Decodable {
        var headers: [RecordHeader]

        init(from decoder: any Decoder) throws {
            guard case .success(let texts) = Result(catching: { try [String?](from: decoder) }) else {
                headers = try [Header](from: decoder).map(\.header)
                return
            }
            headers = try stride(from: 0, to: texts.count, by: 2).map { index in
                guard let name = texts[index], index + 1 < texts.count else { throw Problem(text: "a header has no name or no value") }
                return RecordHeader(name: ByteBuffer(string: name), value: texts[index + 1].map { ByteBuffer(string: $0) })
            }
        }
    }

    private struct Line: Decodable {
        private static let known = ["topic", "partition", "timestamp", "key", "keyBase64", "value", "valueBase64", "headers"]
        private static let ignored: Set = [
            "offset", "keyDecoded", "valueDecoded", "keyError", "valueError", "keySchemaId", "valueSchemaId", "keyDecodedHash",
            "valueDecodedHash", "payload", "ts", "tstype", "broker",
        ]

        var record: ProducerRecord
        /// Which of the key and the value are also there in decoded form.
        var decodedParts: [String]

        init(from decoder: any Decoder) throws {
            let fields = try Fields(decoder, known: Self.known, ignored: Self.ignored)
            decodedParts = ["key", "value"].filter { fields.has($0 + "Decoded") }
            let headers: Headers? = try fields.read("headers", "a list of objects with a name and a value")
            let topic: String? = try fields.read("topic", "a string")
            record = ProducerRecord(
                topic: topic ?? "", partition: try fields.read("partition", "a whole number"), key: try fields.bytes("key"),
                value: try fields.bytes(fields.name("value", or: "payload")), headers: headers?.headers ?? [],
                timestamp: try fields.read(fields.name("timestamp", or: "ts"), "a number of milliseconds since the epoch"))
            if record.partition ?? 0 < 0 { throw Problem(text: "partition must be 0 or more") }
            if record.timestamp ?? 0 < -1 { throw Problem(text: "timestamp must be 0 or more, or -1 for none") }
        }
    }

    private static let replacementEscape = Data(#"\ufffd"#.utf8)

    private let common: ProducerRecord
    private let keepsPartitions: Bool
    private let encodedParts: [String]
    private let decoder = JSONDecoder()
    private var lineCount = 0
    /// The lines so far of an indented object, and the number of the first.
    private var indented: (text: ByteBuffer, line: Int)?
    private var warnings: Set<String> = []

    /// - Parameter common: its topic, partition and timestamp replace those of each line if they are set, and its headers are added.
    /// - Parameter encodedParts: `key` or `value` if the caller encodes it with a schema. It then gets the decoded form, if a line has one.
    package init(_ common: ProducerRecord, keepsPartitions: Bool, encodedParts: [String] = []) {
        self.encodedParts = encodedParts
        self.common = common
        self.keepsPartitions = keepsPartitions
    }

    /// Skips blank lines.
    package mutating func take(_ lines: [ByteBuffer]) throws -> [ProducerRecord] {
        var records: [ProducerRecord] = []
        for line in lines {
            lineCount += 1
            if line.readableBytesView.allSatisfy({ $0 == UInt8(ascii: " ") || $0 == UInt8(ascii: "\t") }) { continue }
            let first = indented?.line ?? lineCount
            do {
                if let object = try object(endingWith: line) { records.append(try record(object)) }
            } catch {
                let text = (error as? Problem)?.text ?? "expected one JSON object on each line, as `jq -c` writes them"
                throw KafkaClientError.invalid("line \(first) of the input: \(text.plain())")
            }
        }
        return records
    }

    /// Call it at the end of the input.
    ///
    /// - Returns: warnings about records that may differ from what the user meant.
    package func finish() throws -> [String] {
        if let indented { throw KafkaClientError.invalid("line \(indented.line) of the input: the JSON object is not closed") }
        return warnings.sorted()
    }

    /// rpk and jq indent by default, so that an object's outer braces are alone on their lines. Nil until the object is complete.
    private mutating func object(endingWith line: ByteBuffer) throws -> ByteBuffer? {
        if indented == nil {
            guard line.readableBytesView.elementsEqual("{".utf8) else { return line }
            indented = (ByteBuffer(), lineCount)
        }
        indented?.text.writeImmutableBuffer(line)
        indented?.text.writeString("\n")
        guard indented?.text.readableBytes ?? 0 <= LineSplitter.recordBytesMax else { throw Problem(text: "the JSON object is too large") }
        return line.readableBytesView.elementsEqual("}".utf8) ? indented.take()?.text : nil
    }

    /// Without a subject only the stored bytes are sent, so an edit of the decoded form would be lost.
    private mutating func applyDecoded(_ parts: [String], of line: ByteBuffer, to record: inout ProducerRecord) throws {
        let object = try JSONValue(parsing: ArraySlice(line.readableBytesView))
        for part in parts {
            if encodedParts.contains(part) {
                let json = object[part + "Decoded"].map { ByteBuffer(string: $0.compactText) }
                if part == "key" { record.key = json } else { record.value = json }
                continue
            }
            guard (part == "key" ? record.key : record.value) != nil else {
                throw Problem(text: "\(part)Decoded cannot be encoded again without --\(part)-subject: keep \(part) or \(part)Base64")
            }
            guard let hash = object[part + "DecodedHash"]?.string else {
                warnings.insert("\(part)Decoded was ignored, with any changes to it: \(part) or \(part)Base64 was sent")
                continue
            }
            guard object[part + "Decoded"]?.contentHash != hash else { continue }
            throw Problem(
                text: "\(part)Decoded was changed: pass --\(part)-subject to encode it, "
                    + "or remove \(part)Decoded to send the original \(part). Tools such as jq 1.6 change it by rounding large integers")
        }
    }

    private mutating func record(_ line: ByteBuffer) throws -> ProducerRecord {
        let data = line.withUnsafeReadableBytes { Data($0) }
        let parsed = try decoder.decode(Line.self, from: data)
        var record = parsed.record
        if !parsed.decodedParts.isEmpty { try applyDecoded(parsed.decodedParts, of: line, to: &record) }
        if data.range(of: Self.replacementEscape) != nil {
            warnings.insert("the input has \\ufffd, which rpk prints in place of binary data; `martlet consume --output json` is exact")
        }
        if !common.topic.isEmpty { record.topic = common.topic }
        if record.topic.isEmpty { throw Problem(text: "the record has no topic, and the command names none") }
        record.partition = common.partition ?? (keepsPartitions ? record.partition : nil)
        record.timestamp = common.timestamp ?? record.timestamp
        record.headers += common.headers
        return record
    }
}
