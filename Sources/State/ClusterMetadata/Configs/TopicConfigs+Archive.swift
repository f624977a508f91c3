import Environment
import KafkaProtocol

extension TopicConfigs {
    /// Checks a topic's tiered storage settings (KIP-405). Returns nil if they are valid.
    ///
    /// - Parameters:
    ///   - former: the topic's settings before the change; nil for a new topic.
    ///   - hasArchive: whether tiered storage is configured.
    ///   - fallback: returns the value of a setting that the topic does not set.
    static func archiveProblem(
        _ configs: [String: String], after former: [String: String]? = nil, hasArchive: Bool, fallback: (String) -> String?
    ) -> ConfigProblem? {
        func value<Value>(_ key: TopicKey<Value>) -> Value { key.value(of: configs[key.name] ?? fallback(key.name)) }
        let origin = archiveOrigin.value(in: configs)
        let isEnabled = remoteStorageEnable.value(in: configs)
        if let former, archiveOrigin.value(in: former) != origin {
            return ConfigProblem("archive.origin can be set only when a topic is created, and cannot be changed")
        }
        guard origin.isEmpty || former != nil || ArchiveOrigin(origin) != nil && isEnabled else {
            return ConfigProblem(
                archiveOrigin.name, origin, allowed: "TOPIC-ID:EPOCH, with remote.storage.enable=true: see martlet archive restore")
        }
        guard isEnabled else {
            guard let former, remoteStorageEnable.value(in: former), !value(remoteLogDeleteOnDisable) else { return nil }
            return ConfigProblem(
                "It is invalid to disable remote storage without deleting remote data. To keep the data and upload nothing more, "
                    + "set remote.storage.enable=true,remote.log.copy.disable=true; to delete it, set "
                    + "remote.storage.enable=false,remote.log.delete.on.disable=true.")
        }
        guard hasArchive else {
            return ConfigProblem(
                "Tiered Storage functionality is disabled in the broker. Topic cannot be configured with remote log storage: set `archive` "
                    + "on every node first.")
        }
        let policy = value(cleanupPolicy)
        // A topic that is only compacted has no total retention to compare the local retention with.
        if policy == ["compact"] { return nil }
        for (localKey, totalKey) in [(localRetentionBytes, retentionBytes), (localRetentionMilliseconds, retentionMilliseconds)] {
            let local = localKey.name
            let total = totalKey.name
            let kept = value(localKey)
            let most = value(totalKey)
            guard kept != -2, most != -1 else { continue }
            if kept == -1 || kept > most {
                return ConfigProblem(local, "\(kept)", allowed: "-2, or a value that is not more than \(total) property value: \(most)")
            }
            if value(remoteLogCopyDisable), kept != most {
                return ConfigProblem(
                    "When `remote.log.copy.disable` is set to true, the `\(local)` and `\(total)` must be set to the identical value because "
                        + "there will be no more logs copied to the remote storage.")
            }
        }
        return nil
    }

    /// Rejects a restored topic that would write to the objects of an existing topic. Each would delete records of the other.
    static func sharedObjectsProblem(_ configs: [String: String], among topics: TopicTable) -> ConfigProblem? {
        guard let origin = ArchiveOrigin(archiveOrigin.value(in: configs)), !origin.isReadOnly else { return nil }
        let id = KafkaUUID(origin.topicID)
        let other = topics.values.first { topic in
            guard let text = topic.configs[archiveOrigin.name] else { return topic.id == id }
            return text.hasPrefix(origin.topicID) && ArchiveOrigin(text)?.isReadOnly == false
        }
        return other.map { ConfigProblem("topic \($0.name) already uses these archived records: restore a copy with --read-only") }
    }

    /// The settings that ``archiveProblem(_:after:hasArchive:level:fallback:)`` looks at.
    static let ofArchive = [
        cleanupPolicy.name, localRetentionBytes.name, localRetentionMilliseconds.name, remoteLogCopyDisable.name,
        remoteLogDeleteOnDisable.name, retentionBytes.name, retentionMilliseconds.name,
    ]
}
