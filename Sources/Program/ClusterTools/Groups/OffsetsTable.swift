import DisplayText
import Environment
import TextCoding

/// Parses the tables that `kafka-consumer-groups.sh --describe` and `--reset-offsets` print: one for each group, with messages in between.
///
/// The columns are padded with spaces. Before Kafka 2.3 there is no GROUP column, and `--verbose` adds LEADER-EPOCH.
struct OffsetsTable {
    private typealias Malformed = OffsetLine.Malformed

    /// How many lines are searched for the first heading: the tool's log may come before it.
    private static let preambleLinesMax = 1000
    private static let offsetColumns: Set<Substring> = ["CURRENT-OFFSET", "NEW-OFFSET"]
    private static let numberColumns = offsetColumns.union(["PARTITION", "LEADER-EPOCH", "LOG-END-OFFSET", "LAG"])
    /// The tool pads the GROUP column to at least this width.
    private static let groupWidthMin = 15
    /// How the tool's messages and its JVM's log lines begin.
    private static let messagePrefixes = ["Consumer group ", "Warning: ", "WARN", "Note: ", "SLF4J", "log4j", "Picked up ", "["]

    private let hasGroup: Bool
    /// The names of the numeric columns that follow TOPIC.
    private let numbers: [Substring]
    /// Where the TOPIC column begins, in the UTF-16 code units by which Java pads.
    private let topicIndent: Int

    static func isTable(_ text: String) -> Bool {
        let lines = text.split(separator: "\n", maxSplits: preambleLinesMax).prefix(preambleLinesMax)
        return lines.contains { OffsetsTable(heading: $0) != nil || isHeadingWithoutOffsets($0) }
    }

    static func read(_ text: String, note: (String) -> Void) throws(OffsetLine.Malformed) -> [OffsetLine] {
        var table: OffsetsTable?
        var lines: [OffsetLine] = []
        var uncommitted: [String] = []
        for (index, line) in text.split(separator: "\n", omittingEmptySubsequences: false).enumerated() {
            let start = line.drop(while: \.isWhitespace)
            if let heading = OffsetsTable(heading: line) {
                table = heading
            } else if let row = table?.row(line) {
                guard WrittenText.isReadable(row.group ?? "") else {
                    throw Malformed(line: index + 1, "the group's name has characters that cannot be decoded: save the file as UTF-8")
                }
                // A member without an assignment has a row without a partition.
                guard let partition = row.partition else { continue }
                if let offset = row.offset {
                    lines.append(OffsetLine(group: row.group, topic: row.topic, partition: partition, offset: offset))
                } else {
                    uncommitted.append("\(row.topic)-\(partition)" + (row.group.map { " of \($0)" } ?? ""))
                }
            } else if start.hasPrefix("Error: ") {
                throw Malformed(line: index + 1, "kafka-consumer-groups reported an error, so offsets may be missing: \(start)")
            } else if isHeadingWithoutOffsets(line) {
                throw Malformed(line: index + 1, "this table has no offsets: run kafka-consumer-groups without --members and --state")
            } else if table != nil, !start.isEmpty, !messagePrefixes.contains(where: start.hasPrefix) {
                throw Malformed(line: index + 1, "expected a complete row of the table; found \(start)")
            }
        }
        if !uncommitted.isEmpty {
            note("skipped \(uncommitted.abridged): the table has no offset there, so `auto.offset.reset` decides where consumers start")
        }
        return lines
    }

    private static func isHeadingWithoutOffsets(_ line: Substring) -> Bool {
        line.hasPrefix("GROUP ") && line.split(separator: " ").contains { $0 == "#PARTITIONS" || $0 == "#MEMBERS" }
    }

    /// Nil if the line is no heading. One with tabs or commas is left to ``OffsetsCSV``.
    private init?(heading line: Substring) {
        let start = line.drop { $0 == " " }
        hasGroup = start.hasPrefix("GROUP ")
        guard hasGroup || start.hasPrefix("TOPIC ") else { return nil }
        let names = start.split(separator: " ").dropFirst(hasGroup ? 1 : 0)
        numbers = Array(names.dropFirst().prefix(while: Self.numberColumns.contains))
        guard let topic = names.first, topic == "TOPIC", numbers.first == "PARTITION", numbers.contains(where: Self.offsetColumns.contains)
        else { return nil }
        topicIndent = line[..<topic.startIndex].utf16.count
    }

    /// Nil if the line is no complete row. A value is nil where the table has `-`.
    private func row(_ line: Substring) -> (group: String?, topic: String, partition: Int32?, offset: Int64?)? {
        let words = line.split(whereSeparator: \.isWhitespace)
        var topicPlace = hasGroup ? 1 : 0
        // A group's name may contain spaces. Only the alignment then tells where it ends.
        if hasGroup, topicIndent > Self.groupWidthMin,
            let indent = line.utf16.index(line.startIndex, offsetBy: topicIndent, limitedBy: line.endIndex)
        {
            topicPlace = max(1, words.firstIndex { $0.startIndex == indent } ?? 1)
        }
        let cells = words.dropFirst(topicPlace + 1).prefix(numbers.count)
        guard cells.count == numbers.count, cells.allSatisfy({ $0 == "-" || Int64($0) != nil }) else { return nil }
        let values = Dictionary(zip(numbers, cells)) { first, _ in first }
        let partition = values["PARTITION"].flatMap { Int32($0) }
        let offset = (values["NEW-OFFSET"] ?? values["CURRENT-OFFSET"]).flatMap { Int64($0) }
        guard partition.map({ $0 >= 0 }) ?? (values["PARTITION"] == "-"), offset ?? 0 >= 0 else { return nil }
        let group = hasGroup ? String(line[words[0].startIndex..<words[topicPlace - 1].endIndex]) : nil
        return (group, String(words[topicPlace]), partition, offset)
    }
}
