/// The format of Java's properties files, such as Kafka's `server.properties`: lines of KEY=VALUE.
package enum PropertiesText {
    package struct Entry: Equatable {
        package var key: String
        package var value: String
        /// The line on which the entry begins, counted from 1.
        var line: Int
    }

    /// Whether a text is in this format and not YAML: its first line that is not a comment has an equals sign after the key, and no colon.
    static func isOne(_ text: String) -> Bool {
        for line in text.split(separator: "\n") {
            let content = line.drop(while: isBlank)
            guard let first = content.first, !"#!".contains(first) else { continue }
            let rest = content.drop { $0.isLetter || $0.isNumber || "._-".contains($0) }.drop(while: isBlank)
            return rest.first == "=" && content.first != "="
        }
        return false
    }

    /// The entries in order. If a key is there more than once, its last value counts, as in Java.
    package static func entries(_ text: String) -> [Entry] {
        var entries: [Entry] = []
        var places: [String: Int] = [:]
        var logical = ""
        var start = 0
        for (index, line) in text.split(separator: "\n", omittingEmptySubsequences: false).enumerated() {
            let content = line.drop(while: isBlank)
            if logical.isEmpty {
                if content.isEmpty || "#!".contains(content[content.startIndex]) { continue }
                start = index + 1
            }
            // An odd number of backslashes at the end continues the line; an even number stands for backslashes in the value.
            let goesOn = content.reversed().prefix { $0 == "\\" }.count % 2 == 1
            logical += goesOn ? content.dropLast() : content
            if goesOn { continue }
            add(logical)
            logical = ""
        }
        if !logical.isEmpty { add(logical) }

        func add(_ line: String) {
            let (key, value) = divided(line)
            let entry = Entry(key: key, value: value, line: start)
            if let place = places[key] {
                entries[place] = entry
            } else {
                places[key] = entries.count
                entries.append(entry)
            }
        }
        return entries
    }

    /// An entry as a line, with its line break.
    package static func line(_ key: String, _ value: String) -> String {
        let escapes: [Unicode.Scalar: String] = ["\\": "\\\\", "\n": "\\n", "\r": "\\r"]
        return "\(key)=\(value.hasPrefix(" ") ? "\\" : "")\(value.unicodeScalars.map { escapes[$0] ?? String($0) }.joined())\n"
    }

    private static func isBlank(_ character: Character) -> Bool { " \t\u{0C}".contains(character) }

    /// The key ends at the first unescaped `=`, `:` or white space.
    private static func divided(_ line: String) -> (key: String, value: String) {
        var key = ""
        var rest = line[...]
        while let character = rest.first, !"=:".contains(character), !isBlank(character) { key.append(unescaped(&rest)) }
        rest = rest.drop(while: isBlank)
        if let separator = rest.first, "=:".contains(separator) { rest = rest.dropFirst().drop(while: isBlank) }
        var value = ""
        while !rest.isEmpty { value.append(unescaped(&rest)) }
        // Java keeps white space at the end of a value, and Kafka removes it when it reads numbers and names.
        while let last = value.last, isBlank(last) { value.removeLast() }
        return (key, value)
    }

    private static func unescaped(_ rest: inout Substring) -> Character {
        let character = rest.removeFirst()
        guard character == "\\", let escaped = rest.popFirst() else { return character }
        switch escaped {
        case "t": return "\t"
        case "n": return "\n"
        case "r": return "\r"
        case "f": return "\u{0C}"
        case "u":
            let digits = rest.prefix(4)
            guard digits.count == 4, let scalar = UInt32(digits, radix: 16).flatMap(Unicode.Scalar.init) else { return escaped }
            rest = rest.dropFirst(4)
            return Character(scalar)
        default: return escaped
        }
    }
}
