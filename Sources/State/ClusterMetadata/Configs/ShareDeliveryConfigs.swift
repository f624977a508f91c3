import Environment

/// The settings for the delivery of records to share groups: those of the broker, and those that a group may set for itself.
package enum ShareDeliveryConfigs {
    // MARK: Delivery to share groups

    package static let lockMilliseconds = BoundedKey(
        "share.record.lock.duration.ms", 30000, 15000...60000, .atLeast(1),
        "How long a member may hold the lock on a record.")
    package static let deliveryCountLimit = BoundedKey(
        "share.delivery.count.limit", 5, 2...1000, .within(1, 30000), "How often a record is delivered before it counts as failed.")
    package static let recordLocksMax = BoundedKey(
        "share.partition.max.record.locks", 100_000, 100...1_000_000, .atLeast(1),
        "How many records of one partition a group may lock. Each member may always lock a quarter of this, up to 500.")
    package static let autoOffsetReset = GroupConfigs.key(
        "share.auto.offset.reset", .string, "latest", .any, isListed: true,
        "Where a new share group starts: earliest, latest, or by_duration:PT1H.")
    package static let isolationLevel = GroupConfigs.key(
        "share.isolation.level", .string, "read_uncommitted", .oneOf(["read_uncommitted", "read_committed"]), isListed: true,
        "The isolation level of a share group: whether it reads uncommitted records.")
    package static let renewEnable = GroupConfigs.key(
        "share.renew.acknowledge.enable", .boolean, "true", .any, isListed: true, "Whether members may renew their locks.")
    package static let retryBackoff = GroupConfigs.key(
        "share.retry.backoff.ms", .milliseconds(.int), "0", .atLeast(0),
        "How long a record waits after its first release or expired lock. The time doubles with each delivery. 0: no wait.")
    package static let retryBackoffMax = GroupConfigs.key(
        "share.retry.backoff.max.ms", .milliseconds(.int), "900000", .atLeast(0),
        "The time at which share.retry.backoff.ms stops doubling. Jitter adds up to a fifth.")
    package static let ordering = GroupConfigs.key(
        "share.ordering", .string, "none", .oneOf(["none", "key"]), "With key, only the oldest unfinished record of each key is delivered.")
    package static let deadLetterTopic = GroupConfigs.key(
        "errors.deadletterqueue.topic.name", .string, "", .any, "The topic for records that are rejected or reach the delivery limit.")
    package static let deadLetterCopyEnable = GroupConfigs.key(
        "errors.deadletterqueue.copy.record.enable", .boolean, "false", .any,
        "Whether a dead letter has the record's key, value and headers.")
    package static let deadLetterOwner = GroupConfigs.key(
        "errors.deadletterqueue.owner", .string, "", .any,
        "The user whose ACLs apply to the dead letters. The server sets it to the user who configures them.")

    package static let sessionsMax = BrokerConfigs.key(
        "group.share.max.share.sessions", .int, "10000", .atLeast(1), .atStart, "The maximum number of share sessions on a node.")
    package static let deadLetterPrefix = BrokerConfigs.key(
        "errors.deadletterqueue.topic.name.prefix", .string, "dlq.", .any, .dynamic, isListedOnlyWhenSet: true,
        "The prefix that the names of dead-letter topics must have.")
    package static let deadLetterAutoCreate = BrokerConfigs.key(
        "errors.deadletterqueue.auto.create.topics.enable", .boolean, "false", .any, .dynamic, isListedOnlyWhenSet: true,
        "Whether missing dead-letter topics are created.")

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
