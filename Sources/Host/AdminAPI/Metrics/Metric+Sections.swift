import Node
import PrometheusText

extension Metric {
    /// A chapter of the documentation.
    struct Section: Sendable {
        let title: String
        let metrics: [Metric]
    }

    static func sections(with features: [any NodeFeature.Type]) -> [Section] {
        let ofFeatures = features.compactMap { $0.metrics }.map { Section(title: $0.title, metrics: $0.all) }
        let ofTopics: [Metric] = features.flatMap { $0.topicMetrics?.all ?? [] }
        let middle = [
            Section(title: "Transactions", metrics: transactions), Section(title: "Topics", metrics: topics + ofTopics + [segments]),
        ]
        return firstSections + ofFeatures + middle + lastSections
    }

    private static let firstSections = [
        Section(title: "Health", metrics: health),
        Section(title: "Node", metrics: node), Section(title: "Clients", metrics: clients),
        Section(title: "Consumer groups", metrics: groups),
    ]

    private static let lastSections = [
        Section(title: "Replication", metrics: replication),
        Section(title: "Process", metrics: process), Section(title: "Log and admin HTTP", metrics: reported),
        Section(title: "Connections to SeaweedMQ", metrics: SeaweedPoolMetrics.all),
    ]
}
