extension Diagnosis {
    /// For people: who answered, then what is wrong, each with what to do.
    package var lines: [String] {
        var lines: [String] = []
        if !nodes.isEmpty {
            lines.append("cluster \(clusterID ?? "-"), as clients see it from here:")
            lines += TextLayout.table(
                ["  NODE", "ADDRESS", "RESPONDS", "CERTIFICATE UNTIL"],
                nodes.map { ["  \($0.id)", $0.address, $0.answersInMs.map { "in \($0) ms" } ?? "no", $0.certificateEndsOn ?? "-"] })
        }
        return lines + TextLayout.problems(findings.map { ($0.what, $0.advice) }, note: note)
    }
}
