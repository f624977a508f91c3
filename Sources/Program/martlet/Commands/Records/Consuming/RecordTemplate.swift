import ArgumentParser
import ClusterTools
import DisplayText
import Environment
import Foundation
import KafkaClient
import NIOCore

/// A format string with the placeholders of kcat and rpk. Where they disagree (`%T`, and the length of null), it follows kcat.
struct RecordTemplate {
    enum Field { case key, value }

    private enum Form: String { case raw, hex, base64 }

    private enum Part {
        case literal(ByteBuffer)
        case topic, partition, offset
        case bytes(Field, Form)
        /// -1 for null. In binary, it has four bytes and is big-endian.
        case length(Field, isBinary: Bool)
        case headers, headerCount
        /// Repeated for each header, whose name and value take the place of the key and the value.
        case eachHeader([Part])
        case milliseconds, isoTime
        case formattedTime(String)
    }

    private static let percent = UInt8(ascii: "%")
    private static let open = UInt8(ascii: "{")
    private static let close = UInt8(ascii: "}")

    private let parts: [Part]

    init(_ format: String) throws { parts = try Self.parse(Array(format.utf8)[...], isInHeader: false) }

    /// The value and a delimiter, after the key if there is a separator.
    init(keySeparator: String?, delimiter: String?) {
        let key: [Part] = keySeparator.map { [.bytes(.key, .raw), Self.literal($0.utf8)] } ?? []
        parts = key + [.bytes(.value, .raw), Self.literal((delimiter ?? "\n").utf8)]
    }

    func prints(_ wanted: Field) -> Bool {
        parts.contains { part in
            switch part {
            case .bytes(let field, _), .length(let field, _): field == wanted
            default: false
            }
        }
    }

    private static func literal(_ text: some Sequence<UInt8>) -> Part { .literal(ByteBuffer(bytes: EscapedBytes.read(text))) }

    private static func parse(_ format: ArraySlice<UInt8>, isInHeader: Bool) throws -> [Part] {
        var rest = format
        var parts: [Part] = []
        while !rest.isEmpty {
            let text = rest.prefix { $0 != percent }
            if !text.isEmpty { parts.append(literal(text)) }
            rest.removeFirst(text.count)
            guard rest.popFirst() != nil else { break }
            guard let letter = rest.popFirst() else { throw ValidationError("--format ends in %: write %% for a percent sign") }
            if [percent, open, close].contains(letter) {
                parts.append(literal([letter]))
            } else {
                parts.append(try placeholder(Unicode.Scalar(letter), try modifier(&rest), isInHeader: isInHeader))
            }
        }
        return parts
    }

    /// Removes the braces at the start of `rest`, and returns what is between them.
    private static func modifier(_ rest: inout ArraySlice<UInt8>) throws -> String? {
        guard rest.first == open else { return nil }
        var index = rest.startIndex
        var depth = 0
        while index < rest.endIndex {
            if rest[index] == open { depth += 1 } else if rest[index] == close { depth -= 1 }
            if depth == 0 {
                defer { rest = rest[(index + 1)...] }
                return String(decoding: rest[(rest.startIndex + 1)..<index], as: UTF8.self)
            }
            index += rest[index] == percent ? 2 : 1
        }
        throw ValidationError("--format has a { without its }: write %{ for a brace after a placeholder")
    }

    private static func placeholder(_ letter: Unicode.Scalar, _ modifier: String?, isInHeader: Bool) throws -> Part {
        let field: Field = letter == "k" || letter == "K" ? .key : .value
        switch (letter, modifier) {
        case ("t", nil): return .topic
        case ("p", nil): return .partition
        case ("o", nil): return .offset
        case ("k", _), ("v", _), ("s", _):
            if let form = Form(rawValue: modifier ?? "raw") { return .bytes(field, form) }
        case ("K", nil), ("V", nil), ("S", nil): return .length(field, isBinary: false)
        case ("K", "big32"?), ("V", "big32"?), ("R", nil): return .length(field, isBinary: true)
        case ("h", nil): return .headers
        case ("h", let format?):
            if !isInHeader { return .eachHeader(try parse(Array(format.utf8)[...], isInHeader: true)) }
        case ("H", nil): return .headerCount
        case ("d", nil), ("T", nil): return .milliseconds
        case ("d", let form?), ("T", let form?):
            if form == "iso" { return .isoTime }
            if form.hasPrefix("strftime["), form.hasSuffix("]") { return .formattedTime(String(form.dropFirst(9).dropLast())) }
        default: break
        }
        throw ValidationError(
            "--format: %\(letter)\(modifier.map { "{\($0)}" } ?? "") is not supported; use %t %p %o %k %v %K %V %h %H %d, "
                + "%k{hex}, %v{base64}, %V{big32}, %h{%k=%v }, %d{iso}, %d{strftime[%F]}, or %% for a percent sign")
    }

    /// - Parameter escaping: whether to escape control characters in the record, other than newlines and tabs.
    func write(_ printed: PrintedRecord, to output: inout OutputBuffer, escaping: Bool) {
        Self.write(parts, printed, to: &output, escaping: escaping)
    }

    private static func write(_ parts: [Part], _ printed: PrintedRecord, to output: inout OutputBuffer, escaping: Bool) {
        func raw(_ bytes: ByteBuffer) -> ByteBuffer { escaping ? ByteBuffer(string: String(buffer: bytes).plain(keeping: "\n\t")) : bytes }
        for part in parts {
            switch part {
            case .literal(let bytes): output.append(bytes)
            case .topic: output.append(printed.record.partition.topic)
            case .partition: output.append(String(printed.record.partition.partition))
            case .offset: output.append(String(printed.record.offset))
            case .bytes(let field, let form):
                guard let bytes = field == .key ? printed.key : printed.value else { continue }
                switch form {
                case .raw: output.append(raw(bytes))
                case .hex: output.append(bytes.hexDump(format: .compact))
                case .base64: output.append(Data(bytes.readableBytesView).base64EncodedString())
                }
            case .length(let field, let isBinary):
                let length = (field == .key ? printed.key : printed.value)?.readableBytes ?? -1
                output.append(isBinary ? ByteBuffer(integer: Int32(clamping: length)) : ByteBuffer(string: String(length)))
            case .headers:
                for (index, header) in printed.record.headers.enumerated() {
                    if index > 0 { output.append(",") }
                    output.append(raw(header.name))
                    output.append("=")
                    output.append(raw(header.value ?? ByteBuffer(string: "NULL")))
                }
            case .headerCount: output.append(String(printed.record.headers.count))
            case .eachHeader(let parts):
                for header in printed.record.headers {
                    write(
                        parts, PrintedRecord(record: printed.record, key: header.name, value: header.value), to: &output, escaping: escaping
                    )
                }
            case .milliseconds: output.append(String(printed.record.timestamp))
            case .isoTime: output.append(printed.time)
            case .formattedTime(let format): output.append(time(printed.record.timestamp, as: format))
            }
        }
    }

    /// The timestamp as strftime(3) formats it in UTC; "-" if the record has none.
    private static func time(_ timestamp: Int64, as format: String) -> String {
        timestamp < 0 ? "-" : WallTime(milliseconds: timestamp).text(format)
    }
}
