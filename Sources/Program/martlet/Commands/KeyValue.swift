import ArgumentParser
import KafkaClient
import NodeConfig

/// `KEY=VALUE` as users write it. The value may hold `=` and may be empty.
struct KeyValue: Hashable, ExpressibleByArgument {
    var key: String
    var value: String

    init?(argument: String) {
        let parts = argument.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
        guard parts.count == 2, !parts[0].isEmpty else { return nil }
        key = String(parts[0])
        value = String(parts[1])
    }

    /// As a change of a topic's or a node's setting. A duration or size with a unit becomes a plain number.
    func change() throws(ConfigurationError) -> ConfigChange { ConfigChange(key: key, value: try ValueWithUnit.plain(value, of: key)) }
}
