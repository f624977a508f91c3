import PrometheusText

// Families that are reported through swift-metrics. Its labels may contain dots, which Prometheus does not allow.

extension Metric {
    static let logLines = Metric(.counter, "martlet_log_lines_total", "level", help: "Lines logged, by level. Errors need attention.")
    static let adminRequests = Metric(
        .counter, "martlet_admin_requests_total", "page", "status", help: "Requests to the admin HTTP port, by page and HTTP status.")

    static let registryRequests = Metric(
        .counter, "martlet_schema_registry_requests_total", "status", help: "Requests to the schema registry's HTTP port, by status.")

    static let reported = [logLines, adminRequests, registryRequests]

    private static let byName = Dictionary(uniqueKeysWithValues: (reported + SeaweedPoolMetrics.all).map { ($0.name, $0) })

    /// The family for a swift-metrics label: one of those above, or a new one with a generic help text.
    static func reported(_ kind: Kind, _ label: String, labels: [String]) -> Metric {
        let name = name(of: label, kind)
        return byName[name] ?? Metric(kind, name, labels: labels.map(plain), help: "\(label), as reported by a library.")
    }

    /// The Prometheus name: a counter ends in `_total`, and a histogram in `_seconds`.
    private static func name(of label: String, _ kind: Kind) -> String {
        let ending =
            switch kind {
            case .counter: "_total"
            case .gauge: ""
            case .histogram: "_seconds"
            }
        let name = plain(label)
        return name.hasSuffix(ending) ? name : name + ending
    }

    /// Replaces characters other than ASCII letters and digits with underscores, as Prometheus requires.
    static func plain(_ label: String) -> String { String(label.map { $0.isASCII && ($0.isLetter || $0.isNumber) ? $0 : "_" }) }
}
