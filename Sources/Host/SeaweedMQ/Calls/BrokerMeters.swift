import Metrics

/// The metrics of one broker. `SeaweedPoolMetrics` in AdminAPI describes them.
struct BrokerMeters {
    let connections: Meter
    let streams: Meter
    let reconnections: Counter
    let errors: Counter

    init(_ address: ServerAddress) {
        let dimensions = [("broker", address.description)]
        connections = Meter(label: "martlet_seaweedmq_connections", dimensions: dimensions)
        streams = Meter(label: "martlet_seaweedmq_streams", dimensions: dimensions)
        reconnections = Counter(label: "martlet_seaweedmq_reconnections_total", dimensions: dimensions)
        errors = Counter(label: "martlet_seaweedmq_broker_errors_total", dimensions: dimensions)
    }

    /// For a connection to a filer's gRPC port, which counts nothing here.
    init() {
        connections = Meter(label: "", dimensions: [], handler: NOOPMetricsHandler.instance)
        streams = connections
        reconnections = Counter(label: "", dimensions: [], handler: NOOPMetricsHandler.instance)
        errors = reconnections
    }
}
