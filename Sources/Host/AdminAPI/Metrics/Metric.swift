/// Describes a metric family. ``Metric/sections`` lists all families, and docs/reference/metrics.md is generated from it.
struct Metric: Sendable {
    enum Kind: String, Sendable {
        case counter, gauge, histogram
    }

    /// Includes the unit, and `_total` for a counter.
    let name: String
    let kind: Kind
    let labels: [String]
    let help: String

    init(_ kind: Kind, _ name: String, _ labels: String..., help: String) { self.init(kind, name, labels: labels, help: help) }

    init(_ kind: Kind, _ name: String, labels: [String], help: String) {
        self.kind = kind
        self.name = name
        self.labels = labels
        self.help = help
    }
}

extension Metric {
    /// A chapter of the documentation.
    struct Section: Sendable {
        let title: String
        let metrics: [Metric]
    }

    static let sections = [
        Section(title: "Health", metrics: health),
        Section(title: "Node", metrics: node), Section(title: "Clients", metrics: clients),
        Section(title: "Consumer groups", metrics: groups),
        Section(title: "Share groups", metrics: ShareGroupMetrics.all),
        Section(title: "Mirrors", metrics: MirrorMetrics.all),
        Section(title: "Transactions", metrics: transactions),
        Section(title: "Topics", metrics: topics), Section(title: "Replication", metrics: replication),
        Section(title: "Process", metrics: process), Section(title: "Log and admin HTTP", metrics: reported),
        Section(title: "Connections to SeaweedMQ", metrics: SeaweedPoolMetrics.all),
    ]
}
