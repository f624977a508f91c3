import Coordination

/// The estimated memory of one transactional id on its coordinator.
package struct TransactionFootprint: Footprint {
    /// Every id has room for this many participants, so that a user at its limit can still run ordinary transactions.
    private static let participantsIncluded = 16

    package private(set) var bytes = 0

    package init() {}

    init(_ name: String, participants: Int) { bytes = 512 + name.utf8.count + 32 * max(0, participants - Self.participantsIncluded) }

    /// - Parameter transaction: nil if the id is not known.
    init(_ name: String, _ transaction: TransactionImage?) {
        self = transaction.map { Self(name, participants: max($0.participants.count, $0.carried.count)) } ?? Self()
    }
}
