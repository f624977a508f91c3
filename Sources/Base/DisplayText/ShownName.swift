/// A name that a client or a user chose, such as a group id or a client id, on its way to an output. It may have any character, and stays
/// one value in each kind of output.
package struct ShownName: CustomStringConvertible, Sendable {
    private static let formulaSigns = "=+-@".unicodeScalars

    private let text: String

    package init(_ text: String) { self.text = text }

    // MARK: - Text

    /// For a line of text. A name that could pass for several words, or for none, is a JSON string.
    package var description: String {
        let isWord = !text.isEmpty && !text.unicodeScalars.contains { $0 == "\"" || $0.properties.isWhitespace || $0.isInvisibleCommand }
        return isWord ? text : "\"" + text.plain(marking: "\"\\") + "\""
    }

    // MARK: - Commands

    /// A shell command that has the name as an argument. A name that looks like an option comes after `--`.
    ///
    /// - Parameters:
    ///   - command: the words before the name.
    ///   - arguments: the arguments that follow the name, already quoted.
    ///   - options: already quoted.
    package func command(_ command: String, arguments: String = "", options: String = "") -> String {
        let looksLikeOption = text.utf8.first == UInt8(ascii: "-")
        let words = looksLikeOption ? [command, options, "--", text.shellWord, arguments] : [command, text.shellWord, arguments, options]
        return words.filter { !$0.isEmpty }.joined(separator: " ")
    }

    // MARK: - CSV

    /// A cell of CSV (RFC 4180) on one line. If a spreadsheet or a terminal would obey the name, the cell has an apostrophe, and then the
    /// name with JSON's escapes.
    package var csvCell: String {
        let content = csvContent.unicodeScalars
        let isBare = content.allSatisfy { $0.properties.isAlphabetic || "0123456789._-".unicodeScalars.contains($0) }
        return isBare ? String(content) : "\"" + content.map { $0 == "\"" ? "\"\"" : String($0) }.joined() + "\""
    }

    /// The name in a cell whose quotes are removed. An apostrophe is part of the name unless ``csvCell`` could have added it.
    package static func text(inCSV content: String) -> String {
        guard content.unicodeScalars.first == "'" else { return content }
        var rest = content.unicodeScalars.dropFirst()
        var name = String.UnicodeScalarView()
        while let scalar = rest.popFirst() {
            guard scalar == "\\", let code = rest.popFirst() else {
                name.append(scalar)
                continue
            }
            switch code {
            case "n": name.append("\n")
            case "r": name.append("\r")
            case "t": name.append("\t")
            case "u":
                guard let escaped = UInt32(String(rest.prefix(4)), radix: 16).flatMap({ Unicode.Scalar($0) }) else { return content }
                name.append(escaped)
                rest = rest.dropFirst(4)
            default: name.append(code)
            }
        }
        return ShownName(String(name)).csvContent.utf8.elementsEqual(content.utf8) ? String(name) : content
    }

    private var csvContent: String {
        let scalars = text.unicodeScalars
        let hasSign = scalars.contains { Self.formulaSigns.contains($0) }
        // In many countries a spreadsheet splits cells at semicolons, even within quotes. U+FFFD would pass for a decoding error.
        func isEscaped(_ scalar: Unicode.Scalar) -> Bool { scalar.isInvisibleCommand || scalar == "\u{FFFD}" || scalar == ";" && hasSign }
        let first = scalars.first { $0 != "'" && $0 != " " }
        let looksEscaped = scalars.first == "'" && scalars.contains("\\")
        guard first.map({ Self.formulaSigns.contains($0) }) ?? true || looksEscaped || scalars.contains(where: isEscaped) else {
            return text
        }
        let parts: [String] = scalars.map { isEscaped($0) ? $0.writtenOut : $0 == "\\" ? "\\\\" : String($0) }
        return "'" + parts.joined()
    }
}
