package import PrometheusText
package import Storage

/// A feature's part of the metrics page.
package protocol FeatureMetrics {
    /// The heading in docs/reference/metrics.md.
    static var title: String { get }
    static var all: [Metric] { get }

    /// Writes the samples from what the feature's services have reported (``FeatureObserver/metrics``).
    /// - Parameter seriesMax: the series limit of each metric.
    /// - Returns: the number of omitted series.
    static func write(_ cores: [CoreReport], into text: inout MetricsText, seriesMax: Int) -> Int
}

/// A feature's part of the topics' metrics. It comes from the reports of this node's replicas, which the cores gather over several turns.
package protocol TopicMetrics {
    static var all: [Metric] { get }

    static func write(_ names: [String], replicas: (String) -> [PartitionReport], into text: inout MetricsText, seriesMax: Int)
}
