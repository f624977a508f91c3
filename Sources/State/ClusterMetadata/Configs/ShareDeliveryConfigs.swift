import Environment

/// The settings for the delivery of records to share groups: those of the broker, and those that a group may set for itself.
package enum ShareDeliveryConfigs {
    /// A group setting whose default and bounds are broker settings.
    package struct Bounded: Sendable {
        let own: BrokerKey<Int>
        let value: BrokerKey<Int>
        let low: BrokerKey<Int>
        let high: BrokerKey<Int>

        fileprivate init(
            _ name: String, _ value: Int, _ bounds: ClosedRange<Int>, _ rule: ConfigRule, isListed: Bool = false, _ text: String
        ) {
            own = key("share.\(name)", .int, "\(value)", rule, isListed: isListed, text)
            self.value = key("group.share.\(name)", .int, "\(value)", rule, update: .atStart, isListed: true, text)
            low = key("group.share.min.\(name)", .int, "\(bounds.lowerBound)", rule, update: .atStart, "The minimum that a group may set.")
            high = key("group.share.max.\(name)", .int, "\(bounds.upperBound)", rule, update: .atStart, "The maximum that a group may set.")
        }

        /// The group's own value, or else the broker's.
        package func value(in configs: [String: String], _ broker: BrokerSettings) -> Int { own.parse(configs[own.name]) ?? broker[value] }
    }

    // MARK: - Group settings

    package static let lockMilliseconds = Bounded(
        "record.lock.duration.ms", 30000, 15000...60000, .atLeast(1), isListed: true, "How long a member may hold the lock on a record.")
    package static let deliveryCountLimit = Bounded(
        "delivery.count.limit", 5, 2...1000, .within(1, 30000), "How often a record is delivered before it counts as failed.")
    package static let recordLocksMax = Bounded(
        "partition.max.record.locks", 100_000, 100...1_000_000, .atLeast(1),
        "How many records of one partition a group may lock. Each member may always lock a quarter of this, up to 500.")
    package static let autoOffsetReset = key(
        "share.auto.offset.reset", .string, "latest", .any, isListed: true,
        "Where a new share group starts: earliest, latest, or by_duration:PT1H.")
    package static let isolationLevel = key(
        "share.isolation.level", .string, "read_uncommitted", .oneOf(["read_uncommitted", "read_committed"]), isListed: true,
        "The isolation level of a share group: whether it reads uncommitted records.")
    package static let renewEnable = key("share.renew.acknowledge.enable", .boolean, "true", .any, "Whether members may renew their locks.")
    package static let retryBackoff = key(
        "share.retry.backoff.ms", .milliseconds(.int), "0", .atLeast(0),
        "How long a record waits after its first release or expired lock. The time doubles with each delivery. 0: no wait.")
    package static let retryBackoffMax = key(
        "share.retry.backoff.max.ms", .milliseconds(.int), "900000", .atLeast(0),
        "The time at which share.retry.backoff.ms stops doubling. Jitter adds up to a fifth.")
    package static let ordering = key(
        "share.ordering", .string, "none", .oneOf(["none", "key"]), "With key, only the oldest unfinished record of each key is delivered.")
    package static let deadLetterTopic = key(
        "errors.deadletterqueue.topic.name", .string, "", .any, "The topic for records that are rejected or reach the delivery limit.")
    package static let deadLetterCopyEnable = key(
        "errors.deadletterqueue.copy.record.enable", .boolean, "false", .any,
        "Whether a dead letter has the record's key, value and headers.")
    package static let deadLetterOwner = key(
        "errors.deadletterqueue.owner", .string, "", .any,
        "The user whose ACLs apply to the dead letters. The server sets it to the user who configures them.")

    // MARK: - Broker settings

    package static let sessionsMax = key(
        "group.share.max.share.sessions", .int, "10000", .atLeast(1), update: .atStart, isListed: true,
        "The maximum number of share sessions on a node.")
    package static let deadLetterPrefix = key(
        "errors.deadletterqueue.topic.name.prefix", .string, "dlq.", .any, "The prefix that the names of dead-letter topics must have.")
    package static let deadLetterAutoCreate = key(
        "errors.deadletterqueue.auto.create.topics.enable", .boolean, "false", .any, "Whether missing dead-letter topics are created.")

    // MARK: - Tables

    static let bounded = [lockMilliseconds, deliveryCountLimit, recordLocksMax]

    static let ofGroup: [ConfigDefinition] = [
        autoOffsetReset.definition, isolationLevel.definition, renewEnable.definition, retryBackoff.definition, retryBackoffMax.definition,
        ordering.definition, deadLetterTopic.definition, deadLetterCopyEnable.definition, deadLetterOwner.definition,
    ]

    static let ofBroker: [ConfigDefinition] =
        bounded.flatMap { [$0.value.definition, $0.low.definition, $0.high.definition] }
        + [sessionsMax.definition, deadLetterPrefix.definition, deadLetterAutoCreate.definition]

    /// Checks the group settings that no ``ConfigRule`` describes. Returns nil if they are valid.
    static func problem(in configs: [String: String]) -> ConfigProblem? {
        let reset = autoOffsetReset.value(in: configs)
        let topic = deadLetterTopic.value(in: configs)
        if ShareOffsetReset(reset) == nil {
            return ConfigProblem(autoOffsetReset.name, reset, allowed: "earliest, latest, or by_duration:PnDTnHnMnS")
        }
        guard !topic.isEmpty, topic.hasPrefix("__") || TopicName.problem(topic) != nil else { return nil }
        return ConfigProblem(deadLetterTopic.name, topic, allowed: "a topic name that does not start with __")
    }

    private static func key<Value>(
        _ name: String, _ type: ConfigType<Value>, _ value: String, _ rule: ConfigRule, update: ConfigDefinition.Update = .dynamic,
        isListed: Bool = false, _ documentation: String
    ) -> BrokerKey<Value> {
        var config = ConfigDefinition(name, type.kind, value, rule, .honoured, update, documentation)
        config.isListedOnlyWhenSet = !isListed
        return BrokerKey<Value>(config, config, type)
    }
}

/// A value of `share.auto.offset.reset`.
package enum ShareOffsetReset: Equatable, Sendable {
    case earliest
    case latest
    case byDuration(milliseconds: Int64)

    /// nil if the text is invalid.
    package init?(_ text: String) {
        let prefix = "by_duration:"
        switch text {
        case "earliest": self = .earliest
        case "latest": self = .latest
        default:
            guard text.hasPrefix(prefix), let seconds = Self.seconds(in: text.dropFirst(prefix.count).uppercased()) else { return nil }
            self = .byDuration(milliseconds: Int64(min(seconds * 1000, 1e18)))
        }
    }

    /// Parses an ISO 8601 duration of days, hours, minutes and seconds.
    private static func seconds(in text: String) -> Double? {
        var rest = text[...]
        func take(_ unit: Character) -> Double {
            let digits = rest.prefix { $0.isASCII && $0.isNumber || unit == "S" && $0 == "." }
            guard rest.dropFirst(digits.count).first == unit, let number = Double(digits) else { return 0 }
            rest = rest.dropFirst(digits.count + 1)
            return number
        }
        guard rest.popFirst() == "P", !rest.isEmpty else { return nil }
        var seconds = take("D") * 86400
        if rest.isEmpty { return seconds }
        guard rest.popFirst() == "T", !rest.isEmpty else { return nil }
        seconds += take("H") * 3600
        seconds += take("M") * 60
        seconds += take("S")
        return rest.isEmpty ? seconds : nil
    }
}
