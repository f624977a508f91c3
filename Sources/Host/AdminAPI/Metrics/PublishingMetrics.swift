import ClusterMetadata
import PrometheusText
import Storage

/// The metrics of the topics that are published to SeaweedMQ.
struct PublishingMetrics {
    private let topics: [(name: String, replicas: [PublishingReport])]

    init(_ survey: Survey, topics names: [String], seriesMax: Int) {
        let published = names.compactMap { name -> (name: String, replicas: [PublishingReport])? in
            let replicas = (survey.image.topics[name]?.partitions ?? []).compactMap { survey.partitions[$0.group]?.publishing }
            return replicas.isEmpty ? nil : (name, replicas)
        }
        topics = Array(published.prefix(seriesMax))
    }

    func write(to text: inout MetricsText) {
        let led = topics.filter { $0.replicas.contains { $0.waiting != nil } }
        text.begin(.unpublished)
        for topic in led { text.add(topic.replicas.compactMap(\.waiting).reduce(0, +), topic.name) }
        text.begin(.publishingOldestWaiting)
        for topic in led { text.add(topic.replicas.map(\.oldestWaiting.components.seconds).max() ?? 0, topic.name) }
        write(.publishingSent, to: &text) { $0.sent }
        write(.publishingStored, to: &text) { $0.stored }
        write(.publishingResent, to: &text) { $0.resent }
        write(.publishingSkipped, to: &text) { $0.skipped }
        write(.publishingUndecoded, to: &text) { $0.undecoded }
    }

    private func write(_ metric: Metric, to text: inout MetricsText, _ count: (PublishingActivity.Counts) -> Int64) {
        text.begin(metric)
        for topic in topics { text.add(topic.replicas.map { count($0.counts) }.reduce(0, +), topic.name) }
    }
}
