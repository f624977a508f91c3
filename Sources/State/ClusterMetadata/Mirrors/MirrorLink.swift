package import Authorization
package import Environment
package import HashTreeCollections
package import KafkaProtocol
package import Quotas

/// What an administrator has chosen for a link.
package struct LinkSettings: Equatable, Sendable {
    package var bootstrap: [SourceAddress] = []
    /// Secret: it leaves the metadata only to open a connection to the source.
    package var security = SourceSecurity()
    /// Regular expressions that match whole names, as do the next three.
    package var topics: [String] = []
    package var excludedTopics: [String] = []
    package var groups: [String] = [".*"]
    package var excludedGroups: [String] = []
    package var copiesAcls = false
    package var copiesQuotas = false
    /// False for a standby, whose mirrored topics reject producers.
    package var forwardsWrites = true
    /// The rate limit of the copy, for the whole cluster; 0: none.
    package var bytesPerSecond: Int64 = 0

    package init() {}
}

/// A link to another cluster, the source, whose topics this cluster mirrors.
package struct MirrorLink: Equatable, Sendable {
    package var name: String
    package var sourceClusterID: String
    package var isSourceMartlet: Bool
    package var settings: LinkSettings
    /// The groups are going back to the source, so none may move here.
    package var isReverting = false
    /// Whether new topics of the source are mirrored. That ends when the last topic is promoted.
    package var addsTopics = true

    package init(name: String, sourceClusterID: String, isSourceMartlet: Bool, settings: LinkSettings) {
        self.name = name
        self.sourceClusterID = sourceClusterID
        self.isSourceMartlet = isSourceMartlet
        self.settings = settings
    }
}

/// What a mirrored topic's partitions do.
package enum MirrorPhase: UInt8, Sendable, CaseIterable {
    /// They copy the source's records, and forward or reject writes.
    case copying
    /// They hold new writes, finish the forwarded ones, and copy to the source's end.
    case draining
    /// They accept writes, after they were drained.
    case promoted
    /// They accept writes, although they may lack records of the source.
    case forced
    /// They accept writes, and copy them to the source.
    case writingBack
    /// They have accepted writes, and reject them until their mirror in the other cluster is promoted.
    case yielding
    /// They accept writes again, because their mirror was not promoted.
    case local

    /// Whether the source decides on the topic's records, partitions and settings.
    package var followsSource: Bool { self == .copying || self == .draining }
    package var isPromoted: Bool { self == .promoted || self == .forced || self == .writingBack }
    package var acceptsWrites: Bool { isPromoted || self == .local }
}

/// The state of a topic that is or was part of a link. It stays until the topic is deleted, so that a partition can always compare serials.
package struct MirroredTopic: Equatable, Sendable {
    /// Which groups must leave the source before they read the topic here.
    package enum GroupRule: UInt8, Sendable {
        /// None yet: after a reversal, the source is still copying this cluster's offsets.
        case pending
        /// All that have not moved.
        case all
        /// Those that were on the source when the topic was promoted, and have not moved since.
        case remaining
        case none
    }

    /// Empty once the link is deleted.
    package var link: String
    /// The topic's id on the source; zero if it has none.
    package var sourceID: KafkaUUID
    package var phase: MirrorPhase
    /// Grows with each change of ``phase``.
    package var serial: UInt64 = 1
    /// The serial with which the topic last became a mirror.
    package var mirroredSince: UInt64 = 1
    /// The lowest leader epoch to advertise. Clients may remember the epochs of a partition that was copied afresh.
    package var epochMin: Int32 = 0
    /// Above 0, the topic waits for its turn to be promoted or, if it accepts writes, to yield.
    package var attemptsLeft: UInt8 = 0
    package var groupRule = GroupRule.all
    /// The ``MirrorTable/adoptions`` with which the topic began to follow the source.
    package var adoption: Int64 = 0
    /// While the topic yields: the serial of its mirror. The other cluster starts a promotion only from that serial.
    package var mirrorSerial: UInt64 = 0
    /// Whether the source mirrors this topic after its promotion, so that later records there are no forgotten producer's.
    package var isReversed = false
    /// Whether the topic has yielded, and may still have records that its source lacks. Such partitions are saved and copied afresh.
    package var isFailingBack = false
    /// Where the records that were discarded last are saved.
    package var savedRecords: [String] = []
    /// Why the last promotion or reversal was given up; empty if it was not.
    package var failure = ""

    package init(link: String, sourceID: KafkaUUID, phase: MirrorPhase) {
        self.link = link
        self.sourceID = sourceID
        self.phase = phase
    }

    package func entering(_ phase: MirrorPhase, because failure: String = "") -> MirroredTopic {
        var next = self
        next.phase = phase
        next.serial = serial + 1
        next.failure = failure
        return next
    }
}

/// On which side of a link a group runs. A group without a place is on the source.
package enum GroupPlace: Equatable, Sendable {
    /// It runs here, and has its final offsets in the topics up to this ``MirroredTopic/adoption``.
    case moved(upTo: Int64)
    /// It was running on the source when one of its topics was promoted.
    case remaining
}

/// What a link has done besides copying topics.
package struct LinkLedger: Equatable, Sendable {
    package internal(set) var groups = TreeDictionary<Name, GroupPlace>()
    /// The ACLs that the link has created. It deletes no others.
    package internal(set) var acls = TreeSet<AccessRule>()
    /// The entities whose quotas the link has created.
    package internal(set) var quotas = TreeSet<QuotaEntity>()
    /// The mirrored topics that were deleted here, with their ids on the source. They are not mirrored again.
    package internal(set) var deletedTopics = TreeDictionary<String, KafkaUUID>()
}
