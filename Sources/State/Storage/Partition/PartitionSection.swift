package import Environment

/// A part of the ``PartitionImage``. Each ``PartitionCommand`` names the one that it changes, so a new part must have a kind.
package protocol PartitionSection {
    /// The kind whose contract covers the section.
    static var state: ReplicatedState { get }
}

extension ProducerTable: PartitionSection { package static let state = ReplicatedState.producers }
extension PartitionTransactions: PartitionSection { package static let state = ReplicatedState.records }
extension CompactionProgress: PartitionSection { static let state = ReplicatedState.records }
extension ArrivalTimes: PartitionSection { static let state = ReplicatedState.records }

extension ProducerCommand { typealias Section = ProducerTable }
extension OpeningBatchCommand { typealias Section = PartitionTransactions }
extension MarkerCommand { typealias Section = PartitionTransactions }
extension AbortIndexCommand { typealias Section = PartitionTransactions }
extension CompactionCommand { typealias Section = CompactionProgress }
extension RetentionCommand { typealias Section = ArrivalTimes }
