/// Writes the options with which a remedy selects topics. Without them, a mirror command acts on all topics of its link.
package enum TopicsOption {
    /// The status names the others once these are dealt with.
    private static let namesMax = 20

    /// Selects exactly these topics.
    package static func naming(_ topics: [String]) -> String { "--topics \(argument(topics.prefix(namesMax).map(expression)))" }

    /// `martlet mirror update` replaces a list of expressions, so a remedy must repeat the current ones.
    package static func adding(_ topic: String, to expressions: [String]) -> String { argument(expressions + [expression(topic)]) }

    /// A dot would match any character, and a leading hyphen would begin another option.
    private static func expression(_ topic: String) -> String {
        topic.enumerated().map { $1 == "." || $1 == "-" && $0 == 0 ? "[\($1)]" : "\($1)" }.joined()
    }

    /// Quoted for a shell, if that is needed.
    private static func argument(_ expressions: [String]) -> String {
        let text = expressions.joined(separator: ",")
        guard text.contains(where: { !$0.isLetter && !$0.isNumber && !"-_,".contains($0) }) else { return text }
        return "'" + text.map { $0 == "'" ? #"'\''"# : "\($0)" }.joined() + "'"
    }
}
