import ArchiveFormat
package import Authentication
package import Authorization
import Coordination
package import Environment
package import NIOCore
package import Quotas

/// The part of the archive's manifest that describes the cluster. The controller writes it whenever it changes.
///
/// Each owner of the archive has a file of its own, and those of earlier owners are kept.
package struct ClusterManifest: Equatable, Sendable {
    package struct Topic: Equatable, Sendable {
        package var name: String
        /// The name and the id in the names of the topic's objects. A restored topic keeps those of its origin.
        package var folder: String
        package var id: String
        package var partitions: Int32
        package var replicationFactor: Int16 = 1
        /// The topic's own settings, without `archive.origin`.
        package var configs: [String: String]
        /// The values that the topic took from broker settings, dynamic or static, by the names of the topic settings. Only those that
        /// differ from Martlet's defaults.
        package var inheritedConfigs: [String: String] = [:]
        /// Whether the topic uses tiered storage. If not, the archive has none of its records.
        package var isArchived = true
        /// The cluster that has the topic. If that is not the manifest's cluster, the topic still waits to be restored.
        package var clusterID = ""
        /// Whether that cluster restored the topic from the archive.
        package var isRestored = false
        /// When a manifest first listed the topic as deleted. nil for other topics, and if release 0.8.0 or an earlier one wrote it.
        package var deletedAt: WallTime?

        package init(name: String, folder: String, id: String, partitions: Int32, configs: [String: String]) {
            self.name = name
            self.folder = folder
            self.id = id
            self.partitions = partitions
            self.configs = configs
        }
    }

    package struct Credential: Equatable, Sendable {
        package var user: String
        package var mechanism: ScramMechanism
        package var credential: ScramCredential
    }

    package struct GroupSettings: Equatable, Sendable {
        package var group: String
        package var configs: [String: String]
    }

    package struct EntityQuotas: Equatable, Sendable {
        package var entity: QuotaEntity
        package var values: [Quota: Double]
    }

    package var clusterID = ""
    /// The ``ArchiveOwner/epoch`` of the cluster that wrote it. 0 for a description of an archive of Martlet 0.2.0.
    package var ownerEpoch: UInt32 = 0
    package var writtenAt = WallTime(milliseconds: 0)
    /// The cluster-wide dynamic broker settings, without passwords.
    package var settings: [String: String] = [:]
    /// Sorted by name. A name occurs twice if the cluster has another topic of the same name as one that waits to be restored.
    package var topics: [Topic] = []
    /// Deleted topics whose objects may still exist.
    package var deletedTopics: [Topic] = []
    package var groups: [GroupSettings] = []
    package var credentials: [Credential] = []
    package var rules: [AccessRule] = []
    package var quotas: [EntityQuotas] = []

    package init() {}

    /// The name of the manifest's `ManifestCopies`.
    package static func name(ownerEpoch: UInt32) -> String { "manifest/cluster/\(ManifestFile.digits(ownerEpoch))" }

    /// Reads the manifest that the given owner wrote, or else the latest owner before it. Blocks. Uses no listing.
    /// - Returns: nil if there is none.
    /// - Throws: `ObjectStoreError`, `ArchiveObjectError`, `EntryCodingError`.
    package static func read(ownerEpoch: UInt32, in store: any ObjectStore) throws -> ClusterManifest? {
        for epoch in stride(from: ownerEpoch, through: 0, by: -1) {
            if let file = try ManifestCopies(name(ownerEpoch: epoch), as: .cluster, in: store).intact() {
                return try ClusterManifest(decoding: file.body)
            }
        }
        return nil
    }

    /// Describes the topics of an archive without an owner, before a restore takes it over. Later manifests then keep naming the topics
    /// that have not been restored. Blocks.
    package static func describeUnowned(_ topics: [Topic], at now: WallTime, in store: any ObjectStore) throws {
        var manifest = ClusterManifest()
        manifest.topics = topics
        manifest.writtenAt = now
        try ManifestCopies(name(ownerEpoch: 0), as: .cluster, in: store)
            .replace(with: manifest.encoded, stamp: ManifestFile.Stamp(sequence: now.milliseconds), in: store)
    }
}

// MARK: - Encoding

extension ClusterManifest {
    package var encoded: ByteBuffer {
        var writer = EntryWriter()
        writer.text(clusterID)
        writer.int(ownerEpoch)
        writer.int(writtenAt.milliseconds)
        writer.settings(settings)
        for list in [topics, deletedTopics] { writer.list(list) { $1.encode(into: &$0) } }
        writer.list(groups) {
            $0.text($1.group)
            $0.settings($1.configs)
        }
        writer.list(credentials) {
            $0.text($1.user)
            $0.int($1.mechanism.rawValue)
            $0.credential($1.credential)
        }
        writer.list(rules) { $0.rule($1) }
        writer.list(quotas) { writer, item in
            writer.quotaEntity(item.entity)
            writer.list(item.values.sorted { $0.key.rawValue < $1.key.rawValue }) {
                $0.text($1.key.rawValue)
                $0.int($1.value.bitPattern)
            }
        }
        // Earlier releases ignore these bytes.
        if !deletedTopics.isEmpty, deletedTopics.allSatisfy({ $0.deletedAt != nil }) {
            for time in deletedTopics.compactMap(\.deletedAt) { writer.int(time.milliseconds) }
        }
        return writer.buffer
    }

    /// - Throws: `EntryCodingError`.
    package init(decoding body: ByteBuffer) throws {
        var reader = EntryReader(body)
        self.init()
        clusterID = try reader.text()
        ownerEpoch = try reader.int()
        writtenAt = WallTime(milliseconds: try reader.int())
        settings = try reader.settings()
        topics = try reader.list { (reader: inout EntryReader) throws(EntryCodingError) in try Topic(reading: &reader) }
        deletedTopics = try reader.list { (reader: inout EntryReader) throws(EntryCodingError) in try Topic(reading: &reader) }
        groups = try reader.list { (reader: inout EntryReader) throws(EntryCodingError) in
            GroupSettings(group: try reader.text(), configs: try reader.settings())
        }
        credentials = try reader.list { (reader: inout EntryReader) throws(EntryCodingError) in
            Credential(user: try reader.text(), mechanism: try reader.mechanism(), credential: try reader.credential())
        }
        rules = try reader.rules()
        quotas = try reader.list { (reader: inout EntryReader) throws(EntryCodingError) -> EntityQuotas in
            let entity = try reader.quotaEntity()
            let values = try reader.list { (reader: inout EntryReader) throws(EntryCodingError) in
                (try reader.quota(), Double(bitPattern: try reader.int()))
            }
            return EntityQuotas(entity: entity, values: Dictionary(values) { _, last in last })
        }
        guard reader.buffer.readableBytes > 0 else { return }
        for index in deletedTopics.indices { deletedTopics[index].deletedAt = WallTime(milliseconds: try reader.int()) }
    }
}

extension ClusterManifest.Topic {
    fileprivate func encode(into writer: inout EntryWriter) {
        for text in [name, folder, id] { writer.text(text) }
        writer.int(partitions)
        writer.settings(configs)
        writer.int(replicationFactor)
        writer.settings(inheritedConfigs)
        writer.text(clusterID)
        writer.flag(isArchived)
        writer.flag(isRestored)
    }

    fileprivate init(reading reader: inout EntryReader) throws(EntryCodingError) {
        let name = try reader.text()
        let folder = try reader.text()
        let id = try reader.text()
        let partitions: Int32 = try reader.int()
        guard partitions >= 0 else { throw EntryCodingError(description: "topic \(name) has \(partitions) partitions") }
        let configs = try reader.settings()
        self.init(name: name, folder: folder, id: id, partitions: partitions, configs: configs)
        replicationFactor = try reader.int()
        inheritedConfigs = try reader.settings()
        clusterID = try reader.text()
        isArchived = try reader.flag()
        isRestored = try reader.flag()
    }
}
