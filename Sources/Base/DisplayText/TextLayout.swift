/// Lays out tables and lists of problems as lines of text for a terminal.
package enum TextLayout {
    /// Each column is as wide as its widest cell.
    package static func table(_ heads: [String], _ rows: [[String]]) -> [String] {
        let rows = rows.map { $0.map { $0.plain() } }
        var widths = heads.map(\.count)
        for row in rows { for (column, cell) in row.enumerated() { widths[column] = max(widths[column], cell.count) } }
        return ([heads] + rows).map { row in
            row.enumerated().map { column, cell in
                column == row.count - 1 ? cell : cell + String(repeating: " ", count: widths[column] - cell.count)
            }.joined(separator: "  ")
        }
    }

    /// Numbered problems, each with what to do, or "all is well".
    /// - Parameter note: what could not be checked; nil if everything was.
    package static func problems(_ problems: [(text: String, remedy: String)], note: String?) -> [String] {
        var lines: [String] = []
        if let note { lines.append(note) }
        if problems.isEmpty { lines.append(note == nil ? "all is well" : "no problem was found, but the check is incomplete") }
        for (place, problem) in problems.enumerated() {
            lines.append("\(place + 1). \(problem.text.plain())")
            lines.append("   -> \(problem.remedy.plain())")
        }
        return lines
    }
}

extension Sequence where Element: CustomStringConvertible {
    /// The first few elements, and how many others there are.
    package var abridged: String {
        let names = map(\.description)
        return names.prefix(3).joined(separator: ", ") + (names.count > 3 ? " and \(names.count - 3) more" : "")
    }
}

extension BinaryInteger {
    /// Such as "1 record" or "2 records".
    package func counting(_ noun: String) -> String { "\(self) \(noun)\(self == 1 ? "" : "s")" }
}
