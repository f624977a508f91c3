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
