import KafkaProtocol

/// Parses a JAAS line from Kafka's settings: `org...PlainLoginModule required username="admin" user_alice="alice-secret";`
enum JaasText {
    struct Problem: Error, Hashable, CustomStringConvertible {
        var description: String
    }

    /// The options, by name.
    static func options(_ text: String) throws(Problem) -> NameTable<String> {
        var rest = text[...]
        return try entry(&rest)
    }

    /// The line of a PLAIN module with these users.
    static func plainModule(users: [(name: String, password: String)]) -> String {
        let options = users.map { "user_\($0.name)=\(quoted($0.password))" }
        return "org.apache.kafka.common.security.plain.PlainLoginModule required \(options.joined(separator: " "));"
    }

    /// An option's value in quotes.
    static func quoted(_ value: String) -> String { "\"" + value.replacing("\\", with: "\\\\").replacing("\"", with: "\\\"") + "\"" }

    /// The sections of a JAAS file, `KafkaServer { LINE; LINE; };`, with the text of their lines.
    static func sections(_ text: String) throws(Problem) -> [String: [String]] {
        var rest = text[...]
        var sections: [String: [String]] = [:]
        while skip(";", &rest) || !rest.isEmpty {
            skipBlanks(&rest)
            let name = String(rest.prefix { !$0.isWhitespace && $0 != "{" })
            if name.isEmpty, rest.isEmpty { break }
            rest.removeFirst(name.count)
            guard skip("{", &rest) else { throw Problem(description: "must have sections like KafkaServer { ... };") }
            while !skip("}", &rest) {
                let start = rest.startIndex
                _ = try entry(&rest)
                guard skip(";", &rest) else { throw Problem(description: "must have a semicolon after each login module") }
                sections[name, default: []].append(String(text[start..<rest.startIndex]))
            }
        }
        return sections
    }

    /// Reads up to the semicolon.
    private static func entry(_ rest: inout Substring) throws(Problem) -> NameTable<String> {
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
            guard !name.isEmpty, skip("=", &rest), let value = value(&rest) else {
                throw Problem(description: "must have options like user_alice=\"secret\", with a semicolon after the last")
            }
            options[name] = value
        }
        return options
    }

    /// Skips white space and comments.
    private static func skipBlanks(_ rest: inout Substring) {
        while true {
            rest = rest.drop(while: \.isWhitespace)
            if rest.hasPrefix("//") {
                rest = rest.drop { !$0.isNewline }
            } else if rest.hasPrefix("/*") {
                rest = rest[(rest.dropFirst(2).firstRange(of: "*/")?.upperBound ?? rest.endIndex)...]
            } else {
                return
            }
        }
    }

    /// Skips blanks, and then the character if it is next.
    private static func skip(_ character: Character, _ rest: inout Substring) -> Bool {
        skipBlanks(&rest)
        guard rest.first == character else { return false }
        rest.removeFirst()
        return true
    }

    private static func word(_ rest: inout Substring) -> String {
        skipBlanks(&rest)
        let word = rest.prefix { !$0.isWhitespace && $0 != ";" }
        rest.removeFirst(word.count)
        return String(word)
    }

    /// Reads a bare word, or a quoted string in which a backslash escapes the next character.
    private static func value(_ rest: inout Substring) -> String? {
        skipBlanks(&rest)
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

/// The JAAS file of Kafka's `-Djava.security.auth.login.config`.
struct JaasFile {
    private let path: String
    private let sections: [String: [String]]

    init(_ path: String) throws(ConfigurationError) {
        self.path = path
        do {
            sections = try JaasText.sections(try TextFile.read(path))
        } catch let problem as JaasText.Problem {
            throw ConfigurationError("the JAAS file \(path) \(problem)")
        } catch {
            throw ConfigurationError("the JAAS file \(path) cannot be read: \(error)")
        }
    }

    /// The line of Kafka's own login module for a mechanism, from the listener's section or else from `KafkaServer`.
    /// - Parameter mechanism: `plain` or `oauthbearer`.
    /// - Throws: if the line has a `${property}`. Java replaces it; taken literally, it would be a password that anybody can guess.
    func module(for mechanism: String, of listener: String) throws(ConfigurationError) -> String? {
        let lines = sections["\(listener.lowercased()).KafkaServer"] ?? sections["KafkaServer"] ?? []
        let line = lines.first { $0.lowercased().hasPrefix("org.apache.kafka.common.security.\(mechanism).\(mechanism)loginmodule") }
        guard line?.contains(#/\$\{.*\}/#) != true else {
            throw ConfigurationError("the JAAS file \(path) refers to a Java system property with ${...}: write the value itself")
        }
        return line
    }
}
