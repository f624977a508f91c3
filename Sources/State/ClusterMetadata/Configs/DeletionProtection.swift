import DisplayText
import Environment

/// The rules of `deletion.protection.enable`, which keeps requests from deleting a topic or its records.
package enum DeletionProtection {
    private static let key = TopicConfigs.deletionProtectionEnable

    package static func covers(_ topic: TopicRecord) -> Bool { key.value(in: topic.configs) }

    /// The message for a rejected deletion.
    package static func refusal(for topic: String) -> String { "Topic '\(topic)' is protected from deletion. \(remedy(for: topic))" }

    package static func remedy(for topic: String) -> String {
        "To end the protection, run `" + ShownName(topic).command("martlet topics alter", options: "--config \(key.name)=false") + "`"
    }

    /// Why a topic cannot have these settings; nil if it can.
    /// - Parameter topic: nil for a new topic.
    static func problem(with configs: [String: String], of topic: String?, after former: [String: String]) -> ConfigProblem? {
        guard let topic, key.value(in: configs) else { return nil }
        if topic == OffsetsTopic.name { return ConfigProblem("\(topic) is a copy that the cluster writes again, and cannot be protected") }
        let archiving = TopicConfigs.remoteStorageEnable
        guard archiving.value(in: former), !archiving.value(in: configs) else { return nil }
        return ConfigProblem("Disabling \(archiving.name) deletes the archived records. \(refusal(for: topic))")
    }
}
