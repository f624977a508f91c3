import Browsing
import ClusterTools
import DisplayText
import Foundation
import KafkaClient
import KafkaRecords
import NIOCore
import RecordFormats

/// A record on its way to the output.
struct PrintedRecord {
    let record: ConsumerRecord
    /// What stands for the key and the value in text.
    var key: ByteBuffer?
    var value: ByteBuffer?
    /// The members that decoding adds to the JSON, each after a comma. They are text, because `JSONEncoder` would round large numbers.
    var addedJSON = ""
    var keyError: String?
    var valueError: String?

    /// The timestamp in UTC, as in RFC 3339; "-" if the record has none.
    var time: String {
        record.timestamp < 0 ? "-" : LogTime.text(seconds: Int(record.timestamp / 1000), milliseconds: Int(record.timestamp % 1000))
    }

    func json(_ encoder: JSONEncoder) throws -> String {
        let fields = Record(
            offset: record.offset, timestamp: record.timestamp, key: record.key, value: record.value, headers: record.headers)
        var line = RecordLine(fields, topic: record.partition.topic, partition: record.partition.partition)
        line.keyError = keyError
        line.valueError = valueError
        return String(decoding: try encoder.encode(line).dropLast(), as: UTF8.self) + addedJSON + "}"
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
        /// Each value on a line.
        case values
        case template(RecordTemplate)
        case text
        case json

        func prints(_ field: RecordTemplate.Field) -> Bool {
            switch self {
            case .values: field == .value
            case .template(let template): template.prints(field)
            case .text, .json: true
            }
        }
    }

    /// How long a reader such as `head` gets to close the pipe, before the records that the filter skipped after its last one count.
    private static let closingTime: Duration = .milliseconds(50)

    /// How many more records may be printed.
    private(set) var left: Int
    /// Nil without a filter.
    private(set) var selector: RecordSelector?
    private var decoding: RecordDecoding
    private let layout: Layout
    private let valueTemplate = RecordTemplate(keySeparator: nil, delimiter: nil)
    /// A terminal would obey the control characters in a record. A pipe or a file gets the bytes unchanged.
    private let isTerminal = isatty(STDOUT_FILENO) == 1

    init(_ layout: Layout, max: Int?, selector: RecordSelector?, decoding: RecordDecoding) {
        self.layout = layout
        self.selector = selector
        self.decoding = decoding
        left = max ?? .max
    }

    func findRegistry(_ client: KafkaClient) async throws {
        try await decoding.findRegistry(client, isFiltering: selector != nil)
        selector?.registry = decoding.registry
    }

    /// Prints the first ``left`` records that the filter selects. They have been written when this returns.
    ///
    /// - Returns: the records after the last one that may be printed.
    /// - Throws: ``Console/Failure`` if standard output cannot be written. After any other error, the records before it have been written.
    @discardableResult func print(_ records: [ConsumerRecord]) async throws -> ArraySlice<ConsumerRecord> {
        guard selector != nil else {
            let rest = records.dropFirst(left)
            try await printAll(records.prefix(left))
            return rest
        }
        var rest = records[...]
        var selected: [ConsumerRecord] = []
        let hadUndecoded = selector?.firstUndecoded != nil
        do {
            while selected.count < left, !rest.isEmpty {
                let index = try await selector?.firstMatch(in: rest)
                if let index { selected.append(records[index]) }
                rest = index.map { records[($0 + 1)...] } ?? []
            }
        } catch {
            try await printAll(selected[...])
            throw error
        }
        try await printAll(selected[...])
        if !hadUndecoded { noteUndecoded() }
        return rest
    }

    /// Like ``print(_:)``, for a caller that commits the records. A record counts as printed when the reader has taken it from `pipe`.
    ///
    /// - Parameter checkpoint: gets the records after the last printed one, from time to time and before an error is thrown. It
    ///   returns whether to print more.
    func print(
        _ records: [ConsumerRecord], through pipe: OutputPipe?, checkpoint: (ArraySlice<ConsumerRecord>) async throws -> Bool
    ) async throws -> ArraySlice<ConsumerRecord> {
        guard let pipe else { return try await print(records) }
        var rest = records[...]
        var printed: [ConsumerRecord] = []
        var output = OutputBuffer(bytesMax: .max)
        var wantsMore = true
        let hadUndecoded = selector?.firstUndecoded != nil
        do {
            while wantsMore, left > 0, !rest.isEmpty {
                var index = rest.startIndex
                if selector != nil { index = try await selector?.firstMatch(in: rest) ?? records.endIndex }
                guard index < records.endIndex else {
                    if !printed.isEmpty { try await Task.sleep(for: Self.closingTime) }
                    try pipe.requireOpen()
                    rest = []
                    break
                }
                try write(try await prepare(records[index]), to: &output)
                let isTaken = try await pipe.handOver(output.take()) {
                    if try await !checkpoint(rest) { wantsMore = false }
                    return wantsMore
                }
                guard isTaken else { break }
                printed.append(records[index])
                rest = records[(index + 1)...]
                left -= 1
            }
        } catch {
            // An interruption must not hide the error.
            do { _ = try await checkpoint(rest) } catch is CancellationError {}
            throw error
        }
        try await decoding.notePrinted(printed[...])
        if !hadUndecoded { noteUndecoded() }
        return rest
    }

    private func noteUndecoded() {
        if let first = selector?.firstUndecoded { Console.note("the filter skips what it cannot decode, first \(first)") }
    }

    /// - Throws: if any record could not be decoded, for printing or for the filter.
    func finish() throws {
        if let selector, !selector.hasMatched, let hint = selector.filter.hint { Console.note("no record matches. \(hint)") }
        try decoding.finish()
        guard let count = selector?.undecoded, count > 0 else { return }
        throw FormatError("the filter skipped \(count == 1 ? "a record" : "\(count) records") that it could not decode")
    }

    private func printAll(_ records: ArraySlice<ConsumerRecord>) async throws {
        var output = OutputBuffer(endsOnFailure: false)
        do {
            if case .values = layout, !isTerminal, decoding.leavesValues(of: records) {
                output.append(RecordRuns.valueLines(of: records))
            } else {
                for record in records { try write(try await prepare(record), to: &output) }
            }
        } catch {
            try output.finish()
            throw error
        }
        try output.finish()
        left -= records.count
        try await decoding.notePrinted(records)
    }

    private func write(_ printed: PrintedRecord, to output: inout OutputBuffer) throws {
        switch layout {
        case .values: valueTemplate.write(printed, to: &output, escaping: isTerminal)
        case .template(let template): template.write(printed, to: &output, escaping: isTerminal)
        case .text: output.line(printed.text)
        case .json where isTerminal: output.line(try printed.json(output.encoder).plain())
        case .json: output.line(try printed.json(output.encoder))
        }
    }

    /// Decides what stands for the key and the value.
    private func prepare(_ record: ConsumerRecord) async throws -> PrintedRecord {
        var printed = PrintedRecord(record: record, key: record.key, value: record.value)
        try await decoding.decode(&printed)
        return printed
    }
}
