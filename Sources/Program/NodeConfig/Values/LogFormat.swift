/// How log lines look.
package enum LogFormat: String, CaseIterable {
    /// Time, level, message.
    case text
    /// One JSON object a line: `time`, `level`, `message`.
    case json
}
