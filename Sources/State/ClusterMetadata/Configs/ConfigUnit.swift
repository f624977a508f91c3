/// The unit of a numeric setting.
package enum ConfigUnit: String, Sendable, CustomStringConvertible {
    case bytes, milliseconds, minutes, hours

    package var description: String { rawValue }

    /// Kafka's setting names end in their unit.
    init?(settingNamed name: String) {
        switch name.split(separator: ".").last {
        // Despite its name, Kafka counts characters for this setting.
        case "bytes" where name != BrokerConfigs.offsetMetadataMaxBytes.name: self = .bytes
        case "bytes-per-second": self = .bytes
        case "ms": self = .milliseconds
        case "minutes": self = .minutes
        case "hours": self = .hours
        default: return nil
        }
    }
}
