/// What the number of a setting counts.
public enum ConfigUnit: String, Sendable, CustomStringConvertible {
    case bytes, milliseconds, minutes, hours

    public var description: String { rawValue }

    /// Kafka's names end in their units.
    init?(settingNamed name: String) {
        switch name.split(separator: ".").last {
        // Kafka counts characters there.
        case "bytes" where name != BrokerConfigs.offsetMetadataMaxBytes.name: self = .bytes
        case "ms": self = .milliseconds
        case "minutes": self = .minutes
        case "hours": self = .hours
        default: return nil
        }
    }
}
