/// Writes the options with which a remedy selects topics. Without them, a mirror command acts on all topics of its link.
package enum TopicsOption {
    /// The status names the others once these are dealt with.
    private static let namesMax = 20

    /// Selects exactly these topics.
    package static func naming(_ topics: [String]) -> String { "--topics \(argument(topics.prefix(namesMax).map(expression)))" }

    /// `martlet mirror update` replaces a list of expressions, so a remedy must repeat the current ones.
    package static func adding(_ names: [String], to expressions: [String]) -> String { argument(expressions + names.map(expression)) }

    /// Whether an expression names exactly this topic, as one that a remedy has added does.
    package static func names(_ topic: String, in expressions: [String]) -> Bool {
        expressions.contains(topic) || expressions.contains(expression(topic))
    }

    /// Matches only this topic or group. A bare comma would separate two expressions, and a leading hyphen would begin another option.
    private static func expression(_ name: String) -> String {
        name.enumerated().map { (position: Int, character: Character) -> String in
            if ".,".contains(character) || (character == "-" && position == 0) { return "[\(character)]" }
            return "\\^$|?*+()[]{}".contains(character) ? "\\\(character)" : String(character)
        }.joined()
    }

    /// Quoted for a shell, if that is needed.
    private static func argument(_ expressions: [String]) -> String {
        let text = expressions.joined(separator: ",")
        guard text.contains(where: { !$0.isLetter && !$0.isNumber && !"-_,".contains($0) }) else { return text }
        return "'" + text.map { $0 == "'" ? #"'\''"# : "\($0)" }.joined() + "'"
    }
}
