import Environment
import Gateway
import KafkaProtocol
import Node
import PrometheusText
import ShareDelivery

/// The metrics of share groups. Each partition's leader reports them.
enum ShareGroupMetrics: FeatureMetrics {
    private static let lag = Metric(
        .gauge, "martlet_share_group_lag", "group", "topic", "partition", help: "Records that a share group has not finished.")
    private static let age = Metric(
        .gauge, "martlet_share_group_oldest_unfinished_seconds", "group", "topic", "partition",
        help: "Approximate age of the first unfinished record; 0 if there is none.")
    private static let unfinished = Metric(
        .gauge, "martlet_share_group_records", "group", "topic", "partition", "state",
        help: "Records that are acquired, are waiting for a retry, or are archiving (their dead letters are not written yet).")
    private static let events = Metric(
        .counter, "martlet_share_group_events_total", "group", "topic", "partition", "event",
        help: "Records delivered, accepted, released, abandoned (a lock or session ended), failed or deleted unfinished, under this leader."
    )
    private static let memory = Metric(
        .gauge, "martlet_share_group_memory_bytes", "group", "topic", "partition", help: "Memory of the delivery state on the leader.")

    static let title = "Share groups"
    static let all = [lag, age, unfinished, events, memory]

    private static let groupNameBytesMax = 512

    static func write(_ cores: [CoreReport], into text: inout MetricsText, seriesMax: Int) -> Int {
        let all = cores.flatMap(\.shares).filter { $0.figures.lag >= 0 }
        // The groups that fetched last come first, so that abandoned ones lose their series at the limit.
        let fetchedAt = Dictionary(all.map { (Name($0.group), $0.fetchedAt?.nanoseconds ?? .min) }, uniquingKeysWith: max)
        let byGroup = Dictionary(grouping: all) { Name($0.group) }
        let reports = fetchedAt.sorted { ($1.value, $0.key) < ($0.value, $1.key) }.flatMap { group, _ in
            (byGroup[group] ?? []).sorted { ($0.topic, $0.partition) < ($1.topic, $1.partition) }
        }
        var omitted = 0
        func write(_ metric: Metric, _ samples: (SharePartitionReport) -> [(label: String?, value: Int64)]) {
            text.begin(metric)
            var room = seriesMax
            for report in reports {
                for (label, value) in samples(report) {
                    guard room > 0, report.group.utf8.count <= groupNameBytesMax else {
                        omitted += 1
                        continue
                    }
                    room -= 1
                    let group = report.group
                    let topic = report.topic
                    let partition = "\(report.partition)"
                    if let label { text.add(value, group, topic, partition, label) } else { text.add(value, group, topic, partition) }
                }
            }
        }
        write(lag) { [(nil, $0.figures.lag)] }
        write(age) { [(nil, ($0.oldestAge ?? .zero).milliseconds / 1000)] }
        write(unfinished) { [("acquired", $0.figures.acquired), ("waiting", $0.figures.waiting), ("archiving", $0.figures.archiving)] }
        write(events) { report in
            let tally = report.tally
            return [
                ("delivered", tally.delivered), ("accepted", tally.accepted), ("released", tally.released), ("abandoned", tally.abandoned),
                ("failed", tally.failed), ("deleted", report.deleted),
            ]
        }
        write(memory) { [(nil, Int64($0.bytes))] }
        return omitted
    }
}
