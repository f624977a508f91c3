extension String {
    /// The same with what would end a line or steer a terminal written out: much that is shown was named by a client.
    /// - Parameters:
    ///   - kept: such characters that may stay.
    ///   - marked: others that get a backslash.
    package func plain(keeping kept: String = "", marking marked: String = "") -> String {
        guard utf8.contains(where: { $0 < 0x20 || $0 >= 0x7F }) || !marked.isEmpty else { return self }
        // By code points: a quote and an accent behind it are one character.
        let (kept, marked) = (Set(kept.unicodeScalars), Set(marked.unicodeScalars))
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
    /// Ends a line, steers a terminal, or turns the direction of what follows.
    fileprivate var isInvisibleCommand: Bool {
        [.control, .lineSeparator, .paragraphSeparator].contains(properties.generalCategory) || properties.isBidiControl
    }

    /// As JSON has it.
    fileprivate var writtenOut: String {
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
        // By code points: a quote and an accent behind it are one character.
        let escaped: [String] = unicodeScalars.map { $0 == "'" ? #"'\''"# : String($0) }
        return "'" + escaped.joined() + "'"
    }
}
