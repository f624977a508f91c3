// Families that are reported through swift-metrics, whose labels have dots where Prometheus has none.

extension Metric {
    static let logLines = Metric(.counter, "martlet_log_lines_total", "level", help: "Lines logged, by level. Errors need attention.")
    static let adminRequests = Metric(
        .counter, "martlet_admin_requests_total", "page", "status", help: "Requests to the admin HTTP port, by page and HTTP status.")

    static let reported = [logLines, adminRequests]

    private static let byName = Dictionary(uniqueKeysWithValues: reported.map { ($0.name, $0) })

    /// The family of what is reported under a label of swift-metrics: one of those above, or else one whose help says little.
    static func reported(_ kind: Kind, _ label: String, labels: [String]) -> Metric {
        let name = name(of: label, kind)
        return byName[name] ?? Metric(kind, name, labels: labels.map(plain), help: "\(label), as reported by a library.")
    }

    /// With its unit, and `_total` behind a counter.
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

    /// Prometheus' names have letters, numbers and underscores.
    static func plain(_ label: String) -> String { String(label.map { $0.isASCII && ($0.isLetter || $0.isNumber) ? $0 : "_" }) }
}
