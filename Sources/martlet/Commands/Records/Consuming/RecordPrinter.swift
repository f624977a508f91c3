import ClusterTools
import Foundation
import KafkaClient
import KafkaRecords
import NIOCore

/// A record on its way to the output.
struct PrintedRecord {
    let record: ConsumerRecord
    /// What stands for the key and the value in text.
    var key: ByteBuffer?
    var value: ByteBuffer?

    /// The timestamp in UTC, as in RFC 3339; "-" if the record has none.
    var time: String {
        record.timestamp < 0 ? "-" : LogTime.text(seconds: Int(record.timestamp / 1000), milliseconds: Int(record.timestamp % 1000))
    }

    var json: RecordLine {
        let fields = Record(
            offset: record.offset, timestamp: record.timestamp, key: record.key, value: record.value, headers: record.headers)
        return RecordLine(fields, topic: record.partition.topic, partition: record.partition.partition)
    }

    /// All fields, separated by tabs. Control characters are escaped, and bytes that are not UTF-8 are shown in hexadecimal.
    var text: String {
        func shown(_ bytes: ByteBuffer) -> String {
            String(validating: bytes.readableBytesView, as: UTF8.self)?.plain() ?? "0x" + bytes.hexDump(format: .compact)
        }
        var fields = ["\(record.partition)@\(record.offset)", time]
        if let key { fields.append("key=" + shown(key)) }
        fields += record.headers.map { header in "header." + shown(header.name) + (header.value.map { "=" + shown($0) } ?? "") }
        fields.append(value.map { "value=" + shown($0) } ?? "tombstone")
        return fields.joined(separator: "\t")
    }
}

/// Writes records to standard output, up to a count.
final class RecordPrinter {
    enum Layout {
        case template(RecordTemplate)
        case text
        case json
    }

    /// How many more records may be printed.
    private(set) var left: Int
    private let layout: Layout
    /// A terminal would obey the control characters in a record. A pipe or a file gets the bytes unchanged.
    private let isTerminal = isatty(STDOUT_FILENO) == 1

    init(_ layout: Layout, max: Int?) {
        self.layout = layout
        left = max ?? .max
    }

    /// Prints the first ``left`` records. They have been written when this returns or throws.
    func print(_ records: [ConsumerRecord]) async throws {
        var output = OutputBuffer()
        defer { output.flush() }
        for record in records.prefix(left) {
            let printed = try await prepare(record)
            switch layout {
            case .template(let template): template.write(printed, to: &output, escaping: isTerminal)
            case .text: output.line(printed.text)
            case .json where isTerminal: try Console.json(printed.json)
            case .json: try output.json(printed.json)
            }
            left -= 1
        }
    }

    /// Decides what stands for the key and the value.
    private func prepare(_ record: ConsumerRecord) async throws -> PrintedRecord {
        PrintedRecord(record: record, key: record.key, value: record.value)
    }
}
