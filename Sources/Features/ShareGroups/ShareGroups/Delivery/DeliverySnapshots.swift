import Environment
import KafkaProtocol
import NIOCore
import PeerCalls
import ShareDelivery

/// The delivery state that a recovery point of tiered storage saves.
enum DeliverySnapshots {
    /// The ranges that one node reports, which keeps its response to a few megabytes. The largest states are cut to fit.
    private static let rangesMax = 500_000

    /// The groups that have a start offset.
    static func states(of table: DeliveryTable, in partition: RaftGroupID) -> [(start: ShareStart, state: DeliveryState)] {
        table.states.filter(\.value.hasStarted).map { (ShareStart(group: $0, partition: partition, offset: $1.startOffset), $1) }
    }

    /// Encodes the states in the partitions that a node leads. It may take a while.
    static func snapshots(of states: [(start: ShareStart, state: DeliveryState)]) -> [ShareSnapshot] {
        let counts = states.map { SavedDeliveries.rangeCount(of: $0.state) }
        var allowed = counts
        var left = rangesMax
        for (served, index) in counts.indices.sorted(by: { (counts[$0], $0) < (counts[$1], $1) }).enumerated() {
            allowed[index] = min(counts[index], SavedDeliveries.rangesMax, left / (counts.count - served))
            left -= allowed[index]
        }
        return zip(states, allowed).map { ShareSnapshot(start: $0.start, deliveries: SavedDeliveries.encode($0.state, rangesMax: $1)) }
    }
}
