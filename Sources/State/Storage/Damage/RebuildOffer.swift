package import Environment
package import Raft

/// What a replica that has lost its manifest could rebuild. If no replica has a manifest, they compare their offers.
package struct RebuildOffer: Equatable, Sendable {
    /// The journal has released the entries through this one.
    package var released: LogPosition
    /// The journal's last entry.
    package var last: LogPosition
    /// How many offsets the batches in the files and in the journal have. Nil until the files have been read.
    package var offsetCount: Int64?
    /// Whether a file has an invalid header.
    package var isDamaged: Bool

    package init(released: LogPosition, last: LogPosition, offsetCount: Int64?, isDamaged: Bool) {
        self.released = released
        self.last = last
        self.offsetCount = offsetCount
        self.isDamaged = isDamaged
    }

    /// The node with the most records, and among equals the one with the lowest id. Every replica comes to the same result.
    ///
    /// The others can only copy a manifest that includes the entries which they have released. The replica that has released the most has
    /// those, and so has the one with the most up-to-date log (Raft §5.4.1).
    /// - Returns: nil while a replica has not read its files.
    package static func best(of offers: [NodeID: RebuildOffer]) -> NodeID? {
        let all = offers.values
        guard all.allSatisfy({ $0.offsetCount != nil }) else { return nil }
        let eligible = offers.filter { _, offer in
            all.allSatisfy { offer.released.index >= $0.released.index } || all.allSatisfy { offer.last.isAtLeastAsUpToDate(as: $0.last) }
        }
        let most = eligible.values.compactMap(\.offsetCount).max()
        return eligible.filter { $0.value.offsetCount == most }.keys.min()
    }

    /// A node that has more records than the builder, but cannot rebuild because it lacks the last entries. A rebuild would discard them.
    package static func fuller(than builder: NodeID, among offers: [NodeID: RebuildOffer]) -> NodeID? {
        let most = offers.values.compactMap(\.offsetCount).max() ?? 0
        guard let count = offers[builder]?.offsetCount, count < most else { return nil }
        return offers.filter { $0.value.offsetCount == most }.keys.min()
    }
}
