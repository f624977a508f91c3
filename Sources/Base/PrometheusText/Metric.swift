/// Describes a metric family. AdminAPI's `Metric.sections` lists all families, and docs/reference/metrics.md is generated from it.
package struct Metric: Sendable {
    package enum Kind: String, Sendable {
        case counter, gauge, histogram
    }

    /// Includes the unit, and `_total` for a counter.
    package let name: String
    package let kind: Kind
    package let labels: [String]
    package let help: String

    package init(_ kind: Kind, _ name: String, _ labels: String..., help: String) { self.init(kind, name, labels: labels, help: help) }

    package init(_ kind: Kind, _ name: String, labels: [String], help: String) {
        self.kind = kind
        self.name = name
        self.labels = labels
        self.help = help
    }
}
