import ClusterMetadata
import KafkaProtocol

/// What the cluster's metadata asks of the partitions of one mirrored topic.
struct MirrorOrder: Equatable, Sendable {
    enum Step: Sendable {
        /// Copy the source's records, and forward writes to it.
        case copy
        /// Hold writes, and copy up to the source's end.
        case drain
        /// Accept writes. Every partition has reported that it is drained.
        case promote
        /// Accept writes, without contacting the source.
        case forcePromotion
        /// Reject writes, so that the mirror of this topic in another cluster can be promoted.
        case yield
        /// Accept writes again after yielding.
        case resume
    }

    /// What a promoted partition still does with its source.
    enum Aftercare: Sendable {
        case nothing
        /// Report records that reach the source.
        case watch
        /// Write new records to the source, at the same offsets.
        case writeBack
    }

    var link: String
    var step: Step
    /// The topic's serial. A leader ignores an order that is older than one in its log.
    var version: UInt64
    /// Zero if the source has no topic ids.
    var sourceTopicID: KafkaUUID
    var aftercare: Aftercare
    var forwardsWrites: Bool
    /// The lowest leader epoch to advertise. Clients may remember the epochs of an earlier copy of the topic.
    var epochMin: Int32

    init(_ topic: MirroredTopic, _ link: MirrorLink?) {
        self.link = topic.link
        version = topic.serial
        sourceTopicID = topic.sourceID
        epochMin = topic.epochMin
        forwardsWrites = link?.settings.forwardsWrites ?? false
        step =
            switch topic.phase {
            case .copying: .copy
            case .draining: .drain
            case .promoted, .writingBack: .promote
            case .forced: .forcePromotion
            case .yielding: .yield
            case .local: .resume
            }
        let hasSource = link != nil && topic.phase.isPromoted && !topic.isReversed
        aftercare = hasSource ? topic.phase == .writingBack ? .writeBack : .watch : .nothing
    }
}
