import ClusterMetadata

/// A value of one of Kafka's settings as people write it: `retention.ms=7d`, `retention.bytes=1GiB`. Servers accept only plain numbers.
package enum ValueWithUnit {
    private static let milliseconds: [String: Int64] = {
        let units: [(Int64, [String])] = [
            (1, ["ms"]), (1000, ["s", "sec", "second", "seconds"]), (60_000, ["m", "min", "minute", "minutes"]),
            (3_600_000, ["h", "hour", "hours"]), (86_400_000, ["d", "day", "days"]), (604_800_000, ["w", "week", "weeks"]),
        ]
        return Dictionary(uniqueKeysWithValues: units.flatMap { size, names in names.map { ($0, size) } })
    }()

    private static let bytes: [String: Int64] = [
        "b": 1, "kb": 1000, "mb": 1_000_000, "gb": 1_000_000_000, "tb": 1_000_000_000_000,
        "kib": 1 << 10, "mib": 1 << 20, "gib": 1 << 30, "tib": 1 << 40, "ki": 1 << 10, "mi": 1 << 20, "gi": 1 << 30, "ti": 1 << 40,
    ]

    /// The value as a number in the setting's own unit. A value without a unit, and that of any other setting, is returned unchanged.
    package static func plain(_ value: String, of key: String) throws(ConfigurationError) -> String {
        let ofGroup: ConfigUnit? = key.hasSuffix(".ms") && ["share.", "consumer."].contains(where: key.hasPrefix) ? .milliseconds : nil
        guard let unit = (TopicConfigs.definition(key)?.config ?? BrokerConfigs.definition(key))?.unit ?? ofGroup,
            value.contains(where: \.isLetter)
        else { return value }
        let divisor: Int64 =
            switch unit {
            case .bytes, .milliseconds: 1
            case .minutes: 60_000
            case .hours: 3_600_000
            }
        // A capital M may mean months.
        let isClear = unit == .bytes || !value.contains(#/M(?![a-zA-Z])/#)
        guard isClear, let total = sum(value, units: unit == .bytes ? bytes : milliseconds), total % divisor == 0 else {
            let examples = unit == .bytes ? "a size such as 512KiB, 100MB or 1.5GiB" : "a duration such as 30s, 15m, 12h or 7d"
            throw ConfigurationError("\(key)=\(value) is not valid: expected a whole number of \(unit), or \(examples) that amounts to one")
        }
        return String(total / divisor)
    }

    /// Adds up parts such as `1h30m`. Nil if a unit is unknown, or the result is not a whole number that fits.
    private static func sum(_ text: String, units: [String: Int64]) -> Int64? {
        var rest = text.lowercased()[...]
        var total: Int128 = 0
        while !rest.isEmpty {
            // The limits on digits keep the product within 128 bits.
            guard let part = rest.prefixMatch(of: #/ *([0-9]{1,19})(?:\.([0-9]{1,6}))? *([a-z]+) */#), let unit = units[String(part.3)],
                let digits = Int128(String(part.1) + String(part.2 ?? ""))
            else { return nil }
            let scale = (part.2 ?? "").reduce(Int128(1)) { scale, _ in scale * 10 }
            let (amount, remainder) = (digits * Int128(unit)).quotientAndRemainder(dividingBy: scale)
            total += amount
            guard remainder == 0, total <= Int128(Int64.max) else { return nil }
            rest = rest[part.range.upperBound...]
        }
        return Int64(total)
    }
}
