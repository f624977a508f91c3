import Environment
import Node
import PrometheusText

/// The metrics of mirrored topics. Each node reports on the partitions that it leads.
enum MirrorMetrics: FeatureMetrics {
    private static let lag = Metric(
        .gauge, "martlet_mirror_lag_records", "link", "topic", help: "Offsets that the source has and the mirror lacks.")
    private static let age = Metric(
        .gauge, "martlet_mirror_lag_seconds", "link", "topic",
        help: "The mirror has everything that the source had this long ago. It grows while the source is unreachable.")
    private static let partitions = Metric(
        .gauge, "martlet_mirror_partitions", "link", "topic", "phase",
        help: "Partitions that are starting, copying, draining, drained, promoting, promoted or stopped.")
    private static let late = Metric(
        .gauge, "martlet_mirror_late_records", "link", "topic", help: "Offsets that the source has past the promotion.")
    private static let copied = Metric(
        .counter, "martlet_mirror_copied_bytes_total", "link", "topic", help: "Bytes that this node has copied from the source.")
    private static let forwarded = Metric(
        .counter, "martlet_mirror_forwarded_records_total", "link", "topic", help: "Records that this node has forwarded to the source.")

    static let title = "Mirrors"
    static let all = [lag, age, partitions, late, copied, forwarded]

    static func write(_ cores: [CoreReport], into text: inout MetricsText, seriesMax: Int) -> Int {
        let topics = Dictionary(grouping: cores.flatMap(\.mirrors).filter { !$0.link.isEmpty }, by: \.topic).sorted {
            $0.key < $1.key
        }
        let shown = topics.prefix(seriesMax).map { (link: $0.value[0].link, topic: $0.key, reports: $0.value) }
        func write(_ metric: Metric, _ value: (MirroredPartitionReport) -> Int64) {
            text.begin(metric)
            for (link, topic, reports) in shown { text.add(reports.reduce(0) { $0 &+ value($1) }, link, topic) }
        }
        // After a forced promotion, a report's lag is the loss.
        write(lag) { $0.phase == .promoted ? 0 : $0.lag }
        text.begin(age)
        for (link, topic, reports) in shown {
            text.add(Double(reports.filter { $0.phase != .promoted }.map(\.lagTime.milliseconds).max() ?? 0) / 1000, link, topic)
        }
        text.begin(partitions)
        for (link, topic, reports) in shown {
            for phase in MirroredPartitionReport.Phase.allCases {
                let count = reports.count { $0.phase == phase }
                if count > 0 { text.add(count, link, topic, phase.rawValue) }
            }
        }
        write(late, \.lateRecords)
        for (metric, value) in [(copied, \MirrorTraffic.copiedBytes), (forwarded, \MirrorTraffic.forwardedRecords)] {
            text.begin(metric)
            for (link, topic, _) in shown {
                text.add(cores.reduce(0) { $0 + ($1.mirrorTraffic[topic]?[keyPath: value] ?? 0) }, link, topic)
            }
        }
        return (topics.count - shown.count) * all.count
    }
}
