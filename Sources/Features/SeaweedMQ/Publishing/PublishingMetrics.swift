import Node
import PrometheusText

/// The metrics of the topics that are published to SeaweedMQ. A value has the reports of one core.
struct PublishingMetrics: FeatureMetrics {
    private static let unpublished = Metric(
        .gauge, "martlet_seaweedmq_waiting_records", "topic",
        help: "Records that are not yet known to be stored in SeaweedMQ, for partitions that this node leads.")
    private static let oldestWaiting = Metric(
        .gauge, "martlet_seaweedmq_oldest_waiting_seconds", "topic",
        help: "The age of the oldest record that waits for SeaweedMQ, counted from when this node got it or started. 0 if there is none.")
    private static let sent = Metric(
        .counter, "martlet_seaweedmq_sent_records_total", "topic",
        help: "Records that this node has sent to SeaweedMQ.")
    private static let stored = Metric(
        .counter, "martlet_seaweedmq_stored_records_total", "topic",
        help: "Records that this node has sent and SeaweedMQ has written to its filer.")
    private static let resent = Metric(
        .counter, "martlet_seaweedmq_resent_records_total", "topic",
        help: "Records that this node has sent to the same SeaweedMQ topic again, after a failure or a reset.")
    private static let skipped = Metric(
        .counter, "martlet_seaweedmq_skipped_records_total", "topic",
        help: "Records that were deleted before SeaweedMQ was known to have stored them, in partitions that this node led.")
    private static let undecoded = Metric(
        .counter, "martlet_seaweedmq_undecoded_records_total", "topic",
        help: "Records that this node has sent without typed columns, because the value has no schema of its subject or does not match it.")

    static let title = "Publishing"
    static let all = [unpublished, oldestWaiting, sent, stored, resent, skipped, undecoded]

    let replicas: [PublishingReport]

    static func write(_ cores: [CoreReport], into text: inout MetricsText, seriesMax: Int) -> Int {
        let replicas = cores.flatMap { $0.metrics(Self.self)?.replicas ?? [] }
        let topics = Dictionary(grouping: replicas, by: \.topic).sorted { $0.key < $1.key }.prefix(seriesMax)
        let led = topics.filter { $0.value.contains { $0.waiting != nil } }
        text.begin(unpublished)
        for (name, replicas) in led { text.add(replicas.compactMap(\.waiting).reduce(0, +), name) }
        text.begin(oldestWaiting)
        for (name, replicas) in led { text.add(replicas.map(\.oldestWaiting.components.seconds).max() ?? 0, name) }
        func write(_ metric: Metric, _ count: (PublishingActivity.Counts) -> Int64) {
            text.begin(metric)
            for (name, replicas) in topics { text.add(replicas.map { count($0.counts) }.reduce(0, +), name) }
        }
        write(sent) { $0.sent }
        write(stored) { $0.stored }
        write(resent) { $0.resent }
        write(skipped) { $0.skipped }
        write(undecoded) { $0.undecoded }
        return 0
    }
}
