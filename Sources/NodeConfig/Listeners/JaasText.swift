import KafkaProtocol

/// Parses a JAAS line from Kafka's settings: `org...PlainLoginModule required username="admin" user_alice="alice-secret";`
enum JaasText {
    struct Problem: Error, Hashable, CustomStringConvertible {
        var description: String
    }

    /// The options, by name.
    static func options(_ text: String) throws(Problem) -> NameTable<String> {
        var rest = text[...]
        let module = word(&rest), flag = word(&rest)
        guard module.contains("."), ["required", "requisite", "sufficient", "optional"].contains(flag.lowercased()) else {
            throw Problem(description: "must begin with the name of a login module and `required`")
        }
        var options = NameTable<String>()
        while true {
            skipBlanks(&rest)
            if rest.first == ";" || rest.isEmpty { break }
            let name = String(rest.prefix { $0 != "=" && !$0.isWhitespace && $0 != ";" })
            rest.removeFirst(name.count)
            guard !name.isEmpty, rest.popFirst() == "=", let value = value(&rest) else {
                throw Problem(description: "must have options like user_alice=\"secret\", with a semicolon after the last")
            }
            options[name] = value
        }
        return options
    }

    private static func skipBlanks(_ rest: inout Substring) { rest = rest.drop(while: \.isWhitespace) }

    private static func word(_ rest: inout Substring) -> String {
        skipBlanks(&rest)
        let word = rest.prefix { !$0.isWhitespace && $0 != ";" }
        rest.removeFirst(word.count)
        return String(word)
    }

    /// Reads a bare word, or a quoted string in which a backslash escapes the next character.
    private static func value(_ rest: inout Substring) -> String? {
        guard let quote = rest.first, quote == "\"" || quote == "'" else { return word(&rest) }
        rest.removeFirst()
        var value = ""
        while let next = rest.popFirst() {
            if next == quote { return value }
            guard next == "\\" else {
                value.append(next)
                continue
            }
            guard let literal = rest.popFirst() else { return nil }
            value.append(literal)
        }
        return nil
    }
}
