import Node
import PrometheusText
import Storage
import TieredStorage

enum ArchiveMetrics: TopicMetrics {
    private static let bytes = Metric(
        .gauge, "martlet_archive_bytes", "topic",
        help: "Bytes of the topic's records in the archive (tiered storage), for partitions that this node leads.")
    private static let waiting = Metric(
        .gauge, "martlet_archive_waiting_bytes", "topic",
        help: "Approximate bytes that are not archived yet. This much would be lost if all nodes lost their disks.")
    private static let oldestWaiting = Metric(
        .gauge, "martlet_archive_oldest_waiting_seconds", "topic",
        help: "The age of the oldest record that is not archived yet, counted from when this node got it or started. 0 if there is none.")
    private static let failing = Metric(
        .gauge, "martlet_archive_failing_partitions", "topic",
        help: "Partitions that this node leads whose last upload to the archive failed. The log gives the reason.")

    static let all = [bytes, waiting, oldestWaiting, failing]

    static func write(_ names: [String], replicas: (String) -> [PartitionReport], into text: inout MetricsText, seriesMax: Int) {
        let topics = names.compactMap { name -> (name: String, led: [ArchiveReport])? in
            let led = replicas(name).compactMap { $0.isLeading ? $0.archive as? ArchiveReport : nil }
            return led.isEmpty ? nil : (name, led)
        }.prefix(seriesMax)
        text.begin(bytes)
        for topic in topics { text.add(topic.led.reduce(0) { $0 + $1.bytes }, topic.name) }
        text.begin(waiting)
        for topic in topics { text.add(topic.led.reduce(0) { $0 + $1.waitingBytes }, topic.name) }
        text.begin(oldestWaiting)
        for topic in topics { text.add(topic.led.map(\.oldestWaiting.components.seconds).max() ?? 0, topic.name) }
        text.begin(failing)
        for topic in topics { text.add(topic.led.count { $0.trouble != nil }, topic.name) }
    }
}
