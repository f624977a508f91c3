extension String {
    /// Escapes the characters that could end a line or control a terminal, because clients choose many of the names that are shown.
    /// - Parameters:
    ///   - kept: control characters to leave unescaped.
    ///   - marked: further characters to prefix with a backslash.
    package func plain(keeping kept: String = "", marking marked: String = "") -> String {
        guard utf8.contains(where: { $0 < 0x20 || $0 >= 0x7F }) || !marked.isEmpty else { return self }
        // Iterate over scalars, because a quote followed by a combining accent is a single `Character`.
        let kept = Set(kept.unicodeScalars)
        let marked = Set(marked.unicodeScalars)
        var text = String.UnicodeScalarView()
        for scalar in unicodeScalars {
            if marked.contains(scalar) { text.append("\\") }
            if scalar.isInvisibleCommand, !kept.contains(scalar) {
                text.append(contentsOf: scalar.writtenOut.unicodeScalars)
            } else {
                text.append(scalar)
            }
        }
        return String(text)
    }
}

extension Unicode.Scalar {
    /// Whether this scalar ends a line, controls a terminal or changes the direction of the text.
    var isInvisibleCommand: Bool {
        [.control, .lineSeparator, .paragraphSeparator].contains(properties.generalCategory) || properties.isBidiControl
    }

    /// The JSON escape sequence for this scalar.
    var writtenOut: String {
        switch self {
        case "\n": return "\\n"
        case "\r": return "\\r"
        case "\t": return "\\t"
        default:
            let digits = String(value, radix: 16)
            return "\\u" + String(repeating: "0", count: 4 - digits.count) + digits
        }
    }
}

extension String {
    /// The string as one word of a shell command, quoted if necessary.
    package var shellWord: String {
        let isSafe = !isEmpty && allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || ".-_:/@".contains($0)) }
        if isSafe { return self }
        if unicodeScalars.contains(where: \.isInvisibleCommand) {
            // Only this form of quotes has escapes. A hexadecimal one means the same byte in every locale.
            let bytes: [String] = utf8.map { byte in
                let isVerbatim = (0x20..<0x7F).contains(byte) && !#"'\!"#.utf8.contains(byte)
                return isVerbatim ? String(Unicode.Scalar(byte)) : "\\x" + String(0x100 + Int(byte), radix: 16).dropFirst()
            }
            return "$'" + bytes.joined() + "'"
        }
        // Iterate over scalars, because a quote followed by a combining accent is a single `Character`.
        let escaped: [String] = unicodeScalars.map { $0 == "'" ? #"'\''"# : String($0) }
        return "'" + escaped.joined() + "'"
    }
}
