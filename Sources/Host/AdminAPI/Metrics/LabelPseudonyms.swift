import Authentication
import PrometheusText

/// Replaces the names in a metrics page, for a scraper without the admin token. Every series remains, so sums and alerts still work.
struct LabelPseudonyms: Sendable {
    /// The labels whose values come from Martlet, or are numbers or paths. Any other label, also a future one, may hold a name.
    private static let publicLabels: Set<String> = [
        "affected_node", "api", "cause", "cluster", "error", "event", "file", "kind", "level", "limit", "name", "node", "outcome", "page",
        "partition", "peer",
        "phase", "quota", "reason", "result", "role", "severity", "state", "status", "version",
    ]

    private let key: [UInt8]

    /// - Parameter secret: without it, nobody can test whether a pseudonym belongs to a guessed name.
    init(secret: String) { key = Array(secret.utf8) }

    func replace(_ value: String, label: String, of metric: Metric) -> String {
        // A job's error is free text.
        let isPublic = Self.publicLabels.contains(label) && !(label == "error" && metric.name == Metric.overdueJobs.name)
        guard !isPublic, !value.isEmpty else { return value }
        let code = ScramMechanism.sha256.code(of: Array(value.utf8), key: key)
        return "hidden-" + String(code.prefix(8).reduce(UInt64(0)) { $0 << 8 | UInt64($1) }, radix: 16)
    }
}
