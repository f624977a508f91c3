package import ClusterMetadata
package import Environment
package import KafkaProtocol

/// An operation on links. It travels in `ManageLinks`, and then to the controller.
///
/// `topics` and `groups` are regular expressions, except where a case says otherwise. No topics means all of the link. Repeating an
/// operation is safe.
package enum MirrorOperation: Sendable {
    /// An empty name means all links.
    case status(link: String, withPartitions: Bool)
    case create(link: String, settings: LinkSettings, isDryRun: Bool)
    case update(link: String, changes: LinkUpdate)
    case promote(link: String, topics: [String], options: PromotionOptions)
    /// Like `promote`, although an import lacks records of SeaweedMQ or differs from it, or ACLs or quotas stay behind.
    case promoteDespiteDifferences(link: String, topics: [String], options: PromotionOptions)
    /// Goes back to the source: returns the groups' offsets, and copies the new records of promoted topics. `cancels` ends that.
    case revert(link: String, cancels: Bool, isDryRun: Bool)
    /// Promotes topics, and makes the source, a Martlet cluster, their mirror. After a forced promotion, this is the failback.
    /// `bootstrap` and `security` are what the source needs to reach this cluster. They may be empty if it has a link here already.
    case reverse(link: String, topics: [String], bootstrap: [SourceAddress], security: SourceSecurity, isDryRun: Bool)
    /// Lets the groups with these names start here with the offsets that were copied so far, whatever the source says.
    case moveGroups(link: String, groups: [String])
    /// Discards stopped partitions, and copies them afresh. A mirrored topic that was deleted here is mirrored again.
    case recopy(link: String, topics: [String], isDryRun: Bool)
    /// Creates ACLs on the source that deny writes to promoted topics.
    case fenceSource(link: String, topics: [String], isDryRun: Bool)
    /// Fails while the link has topics that are not promoted, unless it deletes them.
    case delete(link: String, deletesTopics: Bool, isDryRun: Bool)
    /// Between clusters: asks the source to yield these topics to the cluster with this id, and to mirror them.
    case yield(link: String, cluster: String, settings: LinkSettings, topics: [TopicHandover], isDryRun: Bool)
    /// Between clusters: the source, which has this id, asks about the mirrors of its topics, or decides on them.
    case handOver(cluster: String, topics: [TopicHandover], step: HandoverStep)

    package var isReadOnly: Bool {
        switch self {
        case .status, .handOver(_, _, .describe): true
        default: false
        }
    }
}

/// What a source that yields topics wants of their mirrors.
package enum HandoverStep: Sendable {
    case describe
    /// The source accepts no more writes.
    case promote
    /// No later `promote` with these serials may take effect.
    case cancel
}

/// A mirrored topic, as two Martlet clusters describe it to each other.
package struct TopicHandover: Equatable, Sendable {
    package var name = ""
    /// The topic's id in the cluster that sends this.
    package var id = KafkaUUID.zero
    /// Its id in the cluster that receives this.
    package var sourceID = KafkaUUID.zero
    package var phase = MirrorPhase.copying
    package var serial: UInt64 = 0
    package var partitionCount: Int32 = 0
    /// Whether a change of the topic is queued, or some partitions have yet to complete it.
    package var isBusy = false
    package var savedRecords: [String] = []
    /// Whether the mirror has copied the final offsets of all groups that do not run on the source.
    package var hasFinalOffsets = false
    package var failure = ""

    package init() {}
}

/// The settings of a link that change. New addresses need `security` too, so that nobody can send a stored password elsewhere.
package struct LinkUpdate: Sendable {
    package var bootstrap: [SourceAddress]?
    package var security: SourceSecurity?
    package var topics: [String]?
    package var excludedTopics: [String]?
    package var groups: [String]?
    package var excludedGroups: [String]?
    package var copiesAcls: Bool?
    package var copiesQuotas: Bool?
    package var forwardsWrites: Bool?
    package var bytesPerSecond: Int64?

    package init() {}
}

package struct PromotionOptions: Sendable {
    package var isDryRun = true
    /// Does not contact the source, and loses the records that were not copied.
    package var isForced = false
    /// Promotes although groups or producers remain on the source.
    package var ignoresClients = false

    package init() {}
}

/// The result of a ``MirrorOperation``. It travels in `ManageLinksReply`.
package struct MirrorReply: Error {
    /// `NOT_CONTROLLER` and `REQUEST_TIMED_OUT` ask for a retry. `POLICY_VIOLATION` means that a finding blocks the operation.
    package var code = ErrorCode.none
    /// The error, or what was or would be done.
    package var message = ""
    /// The topics that the operation changed, or would change.
    package var topics: [String] = []
    package var findings: [MirrorFinding] = []
    /// For `status`.
    package var links: [LinkStatus] = []
    /// For `handOver`.
    package var handovers: [TopicHandover] = []
    /// For `handOver`: the groups that run on the source.
    package var remainingGroups: [String] = []

    package init() {}

    package init(_ code: ErrorCode, _ message: String, topics: [String] = [], findings: [MirrorFinding] = []) {
        self.code = code
        self.message = message
        self.topics = topics
        self.findings = findings
    }
}

/// Something that an operator should know about a link.
package struct MirrorFinding: Codable, Equatable, Sendable {
    package enum Severity: String, Codable, Sendable {
        case blocker, warning, note
    }

    package var severity: Severity
    /// A stable name, such as `group-on-source`.
    package var code: String
    /// One sentence without a full stop.
    package var text: String
    /// Empty if there is nothing to do.
    package var remedy: String

    package init(_ severity: Severity, _ code: String, _ text: String, remedy: String = "") {
        self.severity = severity
        self.code = code
        self.text = text
        self.remedy = remedy
    }
}

/// A link as operators see it. It has no secrets. A number that is not known is -1.
package struct LinkStatus: Codable, Equatable, Sendable {
    package var name = ""
    package var bootstrap: [String] = []
    package var sourceClusterID = ""
    package var isSourceMartlet = false
    /// `mirroring`, `reverting`, `partly promoted`, `promoted` or `reversed`.
    package var state = ""
    /// Why the source cannot be reached; empty if it can.
    package var sourceError = ""
    package var topicPatterns: [String] = []
    package var excludedTopics: [String] = []
    package var groupPatterns: [String] = []
    package var excludedGroups: [String] = []
    package var copiesAcls = false
    package var copiesQuotas = false
    package var forwardsWrites = false
    package var bytesPerSecond: Int64 = 0
    package var topics: [LinkTopicStatus] = []
    package var groups: [LinkGroupStatus] = []
    /// What is not copied and why, and what is wrong.
    package var findings: [MirrorFinding] = []

    package init() {}
}

package struct LinkTopicStatus: Codable, Equatable, Sendable {
    package var name = ""
    /// `copying`, `stopped`, `draining`, `promoted`, `forced`, `writing back`, `yielding` or `local`.
    package var state = ""
    package var partitionCount: Int32 = 0
    /// The sum over the partitions.
    package var lagRecords: Int64 = -1
    /// The maximum over the partitions.
    package var lagMilliseconds: Int64 = -1
    /// Only on request.
    package var partitions: [LinkPartitionStatus] = []

    package init() {}
}

package struct LinkPartitionStatus: Codable, Equatable, Sendable {
    package var partition: Int32 = 0
    package var endOffset: Int64 = -1
    package var sourceEndOffset: Int64 = -1
    package var promotionOffset: Int64 = -1
    package var lagRecords: Int64 = -1
    package var lagMilliseconds: Int64 = -1
    package var problem = ""

    package init() {}
}

package struct LinkGroupStatus: Codable, Equatable, Sendable {
    package enum State: String, Codable, Sendable {
        /// It runs on the source, and its offsets are copied.
        case onSource = "on source"
        /// It runs nowhere, and may start on either side.
        case idle
        /// Its consumers here are held.
        case waiting
        case moved
        /// Its offsets are being copied back to the source.
        case returning
        case onBothSides = "on both sides"
    }

    package var name = ""
    package var state = State.idle
    /// Whether its offsets cannot be read or stored.
    package var hasFailed = false
    /// What it waits for, or why its offsets are not copied.
    package var detail = ""
    /// The client id and the host of its members on the source.
    package var sourceMembers: [String] = []
    /// The link's topics that it reads.
    package var topics: [String] = []
    /// Up to 20 topics that it uses on the source, and that are not mirrored.
    package var unmirroredTopics: [String] = []

    package init() {}
}
