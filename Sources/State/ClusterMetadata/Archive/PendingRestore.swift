import ArchiveFormat
package import Environment

/// A restore that has begun and not finished: the cluster setting `archive.restore`, as `ID:ARCHIVE-ID:read` or `ID:ARCHIVE-ID:write`.
///
/// Its topics have its id in `archive.origin`, so deleting the setting releases them all at once. Since `FeatureLevel.restoreInProgress`.
/// Since `FeatureLevel.uncoveredGroups`, the setting may end with `:all`.
package struct PendingRestore: Equatable, Sendable, CustomStringConvertible {
    package var id: UInt32
    /// Empty for an archive of Martlet 0.2.0.
    package var archiveID: String
    package var isReadOnly: Bool
    /// Whether it also holds the topics without tiered storage, which have no `archive.origin`. Only in a cluster without other topics.
    package var holdsAll = false

    package init(id: UInt32, archiveID: String, isReadOnly: Bool) {
        self.id = id
        self.archiveID = archiveID
        self.isReadOnly = isReadOnly
    }

    /// - Returns: nil if the text is malformed.
    package init?(_ text: String) {
        let parts = text.split(separator: ":", omittingEmptySubsequences: false)
        guard parts.count == 3 || parts.dropFirst(3) == ["all"], let id = UInt32(parts[0]) else { return nil }
        self.init(id: id, archiveID: String(parts[1]), isReadOnly: parts[2] == "read")
        holdsAll = parts.count > 3
    }

    /// - Returns: nil if no restore is pending.
    package init?(in image: MetadataImage) {
        guard let configs = image.brokerConfigs[MetadataImage.clusterDefaults] else { return nil }
        let text = BrokerConfigs.archiveRestore.value(in: configs)
        guard !text.isEmpty else { return nil }
        self.init(text)
    }

    package var description: String { "\(id):\(archiveID):\(isReadOnly ? "read" : "write")\(holdsAll ? ":all" : "")" }

    /// The member id with which the restore commits offsets. It is no secret: the commit needs the usual ACLs.
    package var memberID: String { "martlet-restore-\(id)" }

    /// Whether consumers must wait for a topic's offsets. That includes a topic that does not exist, because the restore may create it.
    package func holds(_ topic: TopicRecord?) -> Bool {
        guard let topic, !holdsAll || topic.name == RegistryTopic.name else { return true }
        return TopicConfigs.archiveOrigin.value(in: topic.configs).hasSuffix(":restore=\(id)")
    }

    /// Why a node or the command cannot use the archive.
    package struct Obstacle: Sendable {
        package let cause: String
        /// Whether the store is unreachable or overloaded. The settings and the credentials may then be correct.
        package let isUnavailable: Bool

        package init(_ cause: String, isUnavailable: Bool = false) {
            self.cause = cause
            self.isUnavailable = isUnavailable
        }
    }

    /// Checks that a node sees the archive that the command sees, and may use it. Blocks.
    /// - Returns: nil if it does.
    package func obstacle(in store: any ObjectStore) -> Obstacle? {
        do {
            let hasObjects = try store.anyName("topics/") != nil
            let isSame = archiveID.isEmpty ? hasObjects : try ArchiveOwner.read(in: store)?.archiveID == archiveID
            guard isSame else { return Obstacle("its endpoint, bucket and prefix do not hold that archive") }
            if !isReadOnly { try store.createReadme() }
            return nil
        } catch {
            switch error as? ObjectStoreError {
            case .exists?: return nil
            case .unavailable?: return Obstacle("\(error)", isUnavailable: true)
            default: return Obstacle("\(error)")
            }
        }
    }
}
