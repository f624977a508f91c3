extension Console {
    /// Numbered problems, each with what to do, or "all is well".
    /// - Parameter note: what could not be checked; nil if everything was.
    static func problemLines(_ problems: [(text: String, remedy: String)], note: String?) -> [String] {
        var lines: [String] = []
        if let note { lines.append(note) }
        if problems.isEmpty { lines.append(note == nil ? "all is well" : "all is well as far as could be checked") }
        for (place, problem) in problems.enumerated() {
            lines.append("\(place + 1). \(problem.text.plain())")
            lines.append("   -> \(problem.remedy.plain())")
        }
        return lines
    }
}
