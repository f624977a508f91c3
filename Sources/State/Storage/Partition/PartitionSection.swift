import Environment
import ShareDelivery

/// A part of the ``PartitionImage``. Each ``PartitionCommand`` names the one that it changes, so a new part must have a kind.
protocol PartitionSection {
    /// The kind whose contract covers the section.
    static var state: ReplicatedState { get }
}

extension ProducerTable: PartitionSection { static let state = ReplicatedState.producers }
extension PartitionTransactions: PartitionSection { static let state = ReplicatedState.records }
extension PartitionArchive: PartitionSection { static let state = ReplicatedState.records }
extension CompactionProgress: PartitionSection { static let state = ReplicatedState.records }
extension ArrivalTimes: PartitionSection { static let state = ReplicatedState.records }
extension PublishingProgress: PartitionSection { static let state = ReplicatedState.publishing }
extension DeliveryTable: PartitionSection { static let state = ReplicatedState.deliveries }
extension MirrorSection: PartitionSection { static let state = ReplicatedState.mirroring }

extension ProducerCommand { typealias Section = ProducerTable }
extension OpeningBatchCommand { typealias Section = PartitionTransactions }
extension MarkerCommand { typealias Section = PartitionTransactions }
extension AbortIndexCommand { typealias Section = PartitionTransactions }
extension ArchivingCommand { typealias Section = PartitionArchive }
extension CompactionCommand { typealias Section = CompactionProgress }
extension RetentionCommand { typealias Section = ArrivalTimes }
extension PublishingCommand { typealias Section = PublishingProgress }
extension ShareCommand { typealias Section = DeliveryTable }
extension MirrorCommand { typealias Section = MirrorSection }
