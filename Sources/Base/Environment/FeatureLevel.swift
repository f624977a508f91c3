/// A feature level, which says which records, formats and messages all nodes of a cluster understand.
///
/// A release supports a range of levels, and the cluster has one. The controller raises it a day after every registered node supports a
/// later level, and never lowers it. A release that adds something the last release would not understand adds a level, and uses the
/// addition only when the cluster has reached that level. This allows a rolling upgrade, and a rollback until the level rises.
///
/// A node whose metadata is below ``known`` opens only the metadata, until a majority has raised the level. All other code assumes the
/// lowest known level. The names of earlier levels remain for the formats that were stored at them.
///
/// Level numbers appear only in this file. All other code compares with the name of the feature that it needs.
public struct FeatureLevel: Hashable, Comparable, Sendable, CustomStringConvertible {
    public var rawValue: Int16
    public init(_ rawValue: Int16) { self.rawValue = rawValue }
    @inlinable public static func < (a: FeatureLevel, b: FeatureLevel) -> Bool { a.rawValue < b.rawValue }
    public var description: String { "\(rawValue)" }

    /// The level before this one, at which a cluster does not have this level's features yet.
    public var previous: FeatureLevel { FeatureLevel(rawValue - 1) }

    /// The levels at which this release serves. The lowest is the last release's highest. The highest ends the time in
    /// which the last release may join.
    public static let known = FeatureLevel(19)...FeatureLevel(21)

    /// The level of empty metadata.
    public static let first = FeatureLevel(1)
    /// Logs are compacted.
    public static let compaction = FeatureLevel(2)
    /// Transactions and their coordinator shards exist.
    public static let transactions = FeatureLevel(3)
    /// The metadata stores users and their SCRAM credentials.
    public static let users = FeatureLevel(4)
    /// The metadata stores ACLs.
    public static let rules = FeatureLevel(5)
    /// The metadata stores client quotas.
    public static let quotas = FeatureLevel(6)
    /// The metadata stores delegation tokens.
    public static let tokens = FeatureLevel(6)
    /// The levels at which the participants of a transaction are carried over to the producer's next one. A new coordinator cannot tell
    /// whether such a transaction has begun, so later levels log every participant again.
    public static let carriedParticipants = FeatureLevel(7)..<FeatureLevel(10)
    /// Partitions use tiered storage, and are published to other systems.
    public static let archive = FeatureLevel(8)
    /// Archived segments are compacted.
    public static let compactedArchive = FeatureLevel(9)
    /// Nodes register their listeners and security settings.
    public static let nodeSecurity = FeatureLevel(10)
    /// Pending transactional offsets keep the order in which they were written.
    public static let offsetOrder = FeatureLevel(10)
    /// Partitions evict producers by offset.
    public static let evictionByOffset = FeatureLevel(10)
    /// Partitions keep older aborted transactions in the indexes of their segments.
    public static let abortIndex = FeatureLevel(10)
    /// The leader logs segment rolls, so that all replicas roll at the same offsets.
    public static let sharedRolls = FeatureLevel(10)
    /// Nodes forward the requests of single-address listeners to each other, over a third connection.
    public static let forwarding = FeatureLevel(10)
    /// The archive has a manifest and an owner.
    public static let archiveManifest = FeatureLevel(10)
    /// Consumer groups can use server-side assignment (KIP-848).
    public static let consumerProtocol = FeatureLevel(10)
    /// The group coordinator keeps a history of committed offsets.
    public static let offsetHistory = FeatureLevel(10)
    /// Nodes remember how far the journals of their peers were durable, and a recovery starts a new cluster epoch.
    public static let journalWitnesses = FeatureLevel(11)
    /// A transaction marker names the transaction that it ends.
    public static let namedMarkers = FeatureLevel(11)
    /// Committed offsets have the id of their topic. All nodes serve TxnOffsetCommit v6 and DeleteGroups v3.
    public static let offsetTopicIDs = FeatureLevel(11)
    /// The scrubber compares checksums between replicas.
    public static let replicaComparison = FeatureLevel(11)
    /// The metadata records a restore from the archive until it is complete, and the archive's owner writes heartbeats.
    public static let restoreInProgress = FeatureLevel(11)
    /// Share groups exist (KIP-932), and partitions store their delivery state.
    public static let shareGroups = FeatureLevel(12)
    /// Nodes serve the schema registry, and protect its topic.
    public static let schemaRegistry = FeatureLevel(13)
    /// The metadata stores links to other clusters, and partitions can be mirrors of theirs.
    public static let mirrors = FeatureLevel(14)
    /// Coordinators log which members have given up on a held heartbeat.
    public static let impatientMembers = FeatureLevel(15)
    /// A planned promotion copies the transactional ids of a mirror's source.
    public static let mirroredTransactionalIDs = FeatureLevel(15)
    /// A partition logs its unclean election, which starts the share groups that have no start offset. The metadata logs its own.
    public static let recoveryNotices = FeatureLevel(15)
    /// Recovery points have the delivery state of share groups, and a restore returns it.
    public static let archivedDeliveries = FeatureLevel(15)
    /// A node looks for a batch of dead letters in its target before it sends the batch again.
    public static let deadLetterSearch = FeatureLevel(15)
    /// A group's settings name the user who configured its dead letters, and nodes write them only with that user's permissions.
    public static let deadLetterOwners = FeatureLevel(15)
    /// A share group's state stores the backlog of a blocked key by key, not by offset.
    public static let storedBacklogs = FeatureLevel(15)
    /// All nodes pause a share group's member while it has a record's last delivery.
    public static let isolatedDeliveries = FeatureLevel(15)
    /// One call carries all markers of a transaction for one node.
    public static let combinedMarkers = FeatureLevel(15)
    /// Partitions log the SeaweedMQ topic that their published offset belongs to, and topics have more settings for publishing.
    public static let publishingPositions = FeatureLevel(15)
    /// New links from SeaweedMQ have `ImportFormat.gateway`, and a promotion can accept what differs from SeaweedMQ.
    public static let gatewayImports = FeatureLevel(16)
    /// Streams groups exist (KIP-1071).
    public static let streamsGroups = FeatureLevel(16)
    /// A recovery point names the groups of the topics that it does not cover, and a restore can hold all topics.
    public static let uncoveredGroups = FeatureLevel(16)
    /// The cluster can have the topic `__consumer_offsets`, and coordinators report their changes to its leader.
    public static let offsetsTopic = FeatureLevel(16)
    /// Nodes report their disks, the metadata records manual placements, and the controller heals and balances.
    public static let balancing = FeatureLevel(16)
    /// Large appends go straight to their segment files, and the journal refers to them.
    public static let journalBypass = FeatureLevel(17)
    /// A partition's checkpoints and snapshots have the coordinator epoch of each producer's last marker.
    public static let coordinatorEpochs = FeatureLevel(18)
    /// The metadata records which replicas healing has replaced.
    public static let replicaHomes = FeatureLevel(18)
    /// Checkpoints write only what has changed. A partition keeps long lists in page files and large tables in a table file, and its list
    /// of archived objects is packed. A coordinator shard appends its entries to the file `changes`. A partition's manifest may be
    /// overwritten in place.
    public static let checkpointPages = FeatureLevel(19)
    /// Members of streams groups can have instance ids.
    public static let staticStreamsMembers = FeatureLevel(20)
    /// The controller lets one of a partition's two voters continue alone.
    public static let loneVoters = FeatureLevel(21)
    /// The metadata records which partitions have fewer than three replicas only because the cluster was too small.
    public static let growingTopics = FeatureLevel(21)
}
