extension Console {
    /// Numbered problems, each with what to do, or "all is well".
    static func problemLines(_ problems: [(text: String, remedy: String)]) -> [String] {
        guard !problems.isEmpty else { return ["all is well"] }
        return problems.enumerated().flatMap { place, problem in
            ["\(place + 1). \(problem.text.plain())", "   -> \(problem.remedy.plain())"]
        }
    }
}
