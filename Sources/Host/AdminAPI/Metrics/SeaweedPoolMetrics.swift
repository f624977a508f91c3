import PrometheusText

/// The metrics of the connections to SeaweedFS. The SeaweedMQ module reports them through swift-metrics.
enum SeaweedPoolMetrics {
    static let all = [
        Metric(.gauge, "martlet_seaweedmq_connections", "broker", help: "Open connections to a SeaweedMQ broker. Partitions share them."),
        Metric(.gauge, "martlet_seaweedmq_streams", "broker", help: "Open streams to a broker, one for each published partition."),
        Metric(
            .counter, "martlet_seaweedmq_reconnections_total", "broker",
            help: "Connections that were opened to a broker after it was lost or unreachable."),
        Metric(
            .counter, "martlet_seaweedmq_broker_errors_total", "broker",
            help: "Failed attempts to connect to a broker, lost connections and failed streams."),
        Metric(
            .counter, "martlet_seaweedmq_filer_errors_total", "filer",
            help: "Failed requests to a filer. The node repeats each at the next filer of its list."),
    ]
}
