import DisplayText
import Environment
import Foundation
import TextCoding

/// Parses committed offsets from the CSV of Kafka's own tool, also after a spreadsheet has saved it: with semicolons or tabs, a heading, a
/// title, empty rows or extra columns.
struct OffsetsCSV {
    private enum Column: CaseIterable {
        case group, topic, partition, offset

        /// Headings, without case and punctuation.
        var names: [String] {
            switch self {
            case .group: ["group", "groupid", "consumergroup"]
            case .topic: ["topic", "topicname"]
            case .partition: ["partition"]
            case .offset: ["offset", "currentoffset", "committedoffset", "committed", "newoffset"]
            }
        }
    }

    private typealias Malformed = OffsetLine.Malformed

    private static let separators: [Unicode.Scalar] = [",", ";", "\t"]
    /// How many lines, without empty ones, are searched for the heading: there may be a title and notes above it.
    private static let titleLinesMax = 20

    private var separator: Unicode.Scalar = ","
    private var places: [Column: Int] = [:]
    private var width = 0
    /// The heading line as it is in the file; nil if there is none.
    private var heading: Substring?

    static func read(_ text: String) throws(OffsetLine.Malformed) -> [OffsetLine] {
        let all = text.split(separator: "\n", omittingEmptySubsequences: false).enumerated()
        let filled = all.filter {
            !$0.element.unicodeScalars.allSatisfy { $0.properties.isWhitespace || $0 == "\"" || separators.contains($0) }
        }
        // Skip Excel's `sep=;` line. The separator is detected from the rows.
        let rows = Array(filled.drop { $0.element.hasPrefix("sep=") })
        guard let first = rows.first else { return [] }
        let found = headingPlace(rows.map(\.element))
        let table = found.flatMap { OffsetsCSV(heading: rows[$0].element) } ?? OffsetsCSV(firstRow: first.element)
        var lines: [OffsetLine] = []
        // The heading is repeated where files were joined.
        for (index, line) in rows[(found ?? 0)...] where line != table.heading { lines.append(try table.row(line, number: index + 1)) }
        return lines
    }

    private static func headingPlace(_ rows: [Substring]) -> Int? {
        for (index, line) in rows.prefix(titleLinesMax).enumerated() {
            if OffsetsCSV(heading: line) != nil { return index }
            // A line with at least three columns, one of them a number, is a data row and not a title, even if it is invalid.
            if separators.contains(where: { cells(line, $0).count >= 3 && cells(line, $0).contains { Int64($0) != nil } }) { return nil }
        }
        return nil
    }

    /// Nil if the line does not name the columns that are needed.
    private init?(heading line: Substring) {
        for separator in Self.separators {
            let names = Self.cells(line, separator).map { $0.lowercased().filter { $0.isLetter || $0.isNumber } }
            for column in Column.allCases { places[column] = column.names.lazy.compactMap { names.firstIndex(of: $0) }.first }
            guard places[.topic] != nil, places[.partition] != nil, places[.offset] != nil else { continue }
            self.separator = separator
            width = names.count
            heading = line
            return
        }
        return nil
    }

    private init(firstRow line: Substring) {
        let counts = Self.separators.map { Self.cells(line, $0).count }
        separator = Self.separators[counts.firstIndex(of: counts.max() ?? 0) ?? 0]
        width = Self.cells(line, separator).count
        places = width == 4 ? [.group: 0, .topic: 1, .partition: 2, .offset: 3] : [.topic: 0, .partition: 1, .offset: 2]
    }

    private func row(_ line: Substring, number: Int) throws(OffsetLine.Malformed) -> OffsetLine {
        let cells = Self.cells(line, separator)
        guard heading != nil || (3...4).contains(width) else {
            throw Malformed(line: number, "expected TOPIC,PARTITION,OFFSET or GROUP,TOPIC,PARTITION,OFFSET; found \(line)")
        }
        guard cells.count <= width, heading != nil || cells.count == width else {
            throw Malformed(
                line: number,
                "it has \(cells.count) columns, but \(heading == nil ? "the first row" : "the header row") has \(width): \(line)")
        }
        func content(_ place: Int) -> String { place < cells.count ? cells[place] : "" }
        func cell(_ column: Column) -> String { places[column].map(content)?.trimmingCharacters(in: .whitespaces) ?? "" }
        let group = places[.group].map(content)
        let topic = cell(.topic)
        guard !topic.isEmpty, group?.isEmpty != true else { throw Malformed(line: number, "a name is missing: \(line)") }
        guard WrittenText.isReadable(topic + (group ?? "")) else {
            throw Malformed(
                line: number, "it has characters that cannot be decoded: save the file as UTF-8 (\"CSV UTF-8\"), not in a Windows encoding")
        }
        let partition = try Self.number(cell(.partition), Int32.self, "partition", number)
        let offset = try Self.number(cell(.offset), Int64.self, "offset", number)
        return OffsetLine(group: group.map(ShownName.text(inCSV:)), topic: topic, partition: partition, offset: offset)
    }

    private static func number<Number: FixedWidthInteger & SignedInteger & Sendable>(
        _ cell: String, _: Number.Type, _ name: String, _ line: Int
    ) throws(OffsetLine.Malformed) -> Number {
        do throws(WrittenNumber.Problem) {
            let number: Number = try WrittenNumber.read(cell)
            guard number >= 0 else { throw WrittenNumber.Problem(description: "\(cell) must not be negative") }
            return number
        } catch {
            throw Malformed(line: line, "\(name): \(error)")
        }
    }

    /// Splits a line of CSV (RFC 4180) into cells, and drops trailing empty ones. Spaces around a cell are dropped, unless they are within
    /// its quotes. A quoted line break is not supported, because ``ShownName`` escapes it.
    private static func cells(_ line: Substring, _ separator: Unicode.Scalar) -> [String] {
        // Scalars, because a comma or a quote and a combining accent after it are one `Character`.
        var cells: [[(scalar: Unicode.Scalar, isPadding: Bool)]] = [[]]
        var isQuoted = false
        var rest = line.unicodeScalars
        while let scalar = rest.popFirst() {
            switch scalar {
            case "\"" where isQuoted && rest.first == "\"":
                rest.removeFirst()
                cells[cells.count - 1].append((scalar, false))
            case "\"": isQuoted.toggle()
            case separator where !isQuoted: cells.append([])
            default: cells[cells.count - 1].append((scalar, !isQuoted && scalar.properties.isWhitespace))
            }
        }
        var texts: [String] = cells.map { cell in
            var kept = cell.drop { $0.isPadding }
            while kept.last?.isPadding == true { kept.removeLast() }
            return String(String.UnicodeScalarView(kept.map { $0.scalar }))
        }
        while texts.count > 1, texts.last == "" { texts.removeLast() }
        return texts
    }
}
