import KafkaClient
import NIOCore

/// The `--property` values of a console script, on top of their defaults.
private struct LineProperties {
    private let values: [String: String]

    init(_ given: [String: String], defaults: [String: String?]) throws {
        if let unknown = given.keys.sorted().first(where: { !defaults.keys.contains($0) }) {
            throw ScriptError.usage(
                "The property \(unknown) is not supported. These are: \(defaults.keys.sorted().joined(separator: ", "))")
        }
        values = defaults.compactMapValues { $0 }.merging(given) { $1 }
    }

    func isOn(_ name: String) -> Bool { values[name]?.lowercased() == "true" }

    subscript(name: String) -> [UInt8] { Array((values[name] ?? "").utf8) }
}

/// Turns a line into a record as `kafka-console-producer` does: headers, then the key, then the value.
struct ScriptLineParser {
    private let topic: String
    private let properties: LineProperties
    private let nullMarker: ArraySlice<UInt8>?
    private var lineNumber = 0

    init(topic: String, properties given: [String: String]) throws {
        self.topic = topic
        properties = try LineProperties(
            given,
            defaults: [
                "parse.key": nil, "parse.headers": nil, "ignore.error": nil, "null.marker": nil, "key.separator": "\t",
                "headers.delimiter": "\t", "headers.separator": ",", "headers.key.separator": ":",
            ])
        nullMarker = given["null.marker"].map { ArraySlice($0.utf8) }
    }

    mutating func record(_ line: [UInt8]) throws -> ProducerRecord {
        lineNumber += 1
        var rest = line[...]
        var headers: [RecordHeader] = []
        if properties.isOn("parse.headers"), let text = try take(upTo: "headers.delimiter", from: &rest), text != nullMarker {
            for var pair in text.split(separator: properties["headers.separator"]) {
                let name = try take(upTo: "headers.key.separator", from: &pair)
                headers.append(RecordHeader(name: ByteBuffer(bytes: name ?? pair), value: name == nil ? nil : field(pair)))
            }
        }
        let key = properties.isOn("parse.key") ? try take(upTo: "key.separator", from: &rest) : nil
        return ProducerRecord(topic: topic, key: key.flatMap(field), value: field(rest), headers: headers)
    }

    private func field(_ bytes: ArraySlice<UInt8>) -> ByteBuffer? { bytes == nullMarker ? nil : ByteBuffer(bytes: bytes) }

    private func take(upTo separator: String, from rest: inout ArraySlice<UInt8>) throws -> ArraySlice<UInt8>? {
        guard let range = rest.firstRange(of: properties[separator]) else {
            if properties.isOn("ignore.error") { return nil }
            let text = String(decoding: rest, as: UTF8.self)
            throw ScriptError.failed("No \(separator.replacing(".", with: " ")) found on line number \(lineNumber): '\(text)'")
        }
        defer { rest = rest[range.upperBound...] }
        return rest[..<range.lowerBound]
    }
}

/// Turns a record into a line as `kafka-console-consumer` does.
struct ScriptLineFormatter {
    private let properties: LineProperties

    init(properties given: [String: String]) throws {
        // Kafka's string deserializer changes nothing in what is printed.
        let effective = given.filter { !$0.key.hasSuffix(".deserializer") || !$0.value.hasSuffix(".serialization.StringDeserializer") }
        properties = try LineProperties(
            effective,
            defaults: [
                "print.timestamp": nil, "print.partition": nil, "print.offset": nil, "print.headers": nil, "print.key": nil,
                "print.value": "true", "key.separator": "\t", "line.separator": "\n", "headers.separator": ",", "null.literal": "null",
            ])
    }

    func append(_ record: ConsumerRecord, to output: inout [UInt8]) {
        func bytes(_ field: ByteBuffer?) -> [UInt8] { field.map { Array(buffer: $0) } ?? properties["null.literal"] }
        var fields: [[UInt8]] = []
        if properties.isOn("print.timestamp") {
            fields.append(Array("\(record.hasLogAppendTime ? "LogAppendTime" : "CreateTime"):\(record.timestamp)".utf8))
        }
        if properties.isOn("print.partition") { fields.append(Array("Partition:\(record.partition.partition)".utf8)) }
        if properties.isOn("print.offset") { fields.append(Array("Offset:\(record.offset)".utf8)) }
        if properties.isOn("print.headers") {
            let headers = record.headers.map { bytes($0.name) + [UInt8(ascii: ":")] + bytes($0.value) }
            fields.append(headers.isEmpty ? Array("NO_HEADERS".utf8) : Array(headers.joined(separator: properties["headers.separator"])))
        }
        if properties.isOn("print.key") { fields.append(bytes(record.key)) }
        if properties.isOn("print.value") { fields.append(bytes(record.value)) }
        for index in fields.indices {
            output += fields[index]
            output += properties[index == fields.count - 1 ? "line.separator" : "key.separator"]
        }
    }
}
