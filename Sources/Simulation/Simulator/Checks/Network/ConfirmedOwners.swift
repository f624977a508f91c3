/// Checks that no partition has two members of a group whose heartbeats both keep succeeding.
final class ConfirmedOwners {
    private struct Ownership {
        let since: Int64
        /// When the member sent its last successful heartbeat.
        var confirmedAt: Int64
    }

    /// A coordinator without a majority must stop within this time.
    private static let overlapMax: Int64 = 2_000_000_000

    let group: String
    /// By member, and then by partition.
    private var owned: [Int: [Int32: Ownership]] = [:]

    init(group: String) { self.group = group }

    /// Records a successful heartbeat of a member that owns these partitions.
    func confirm(_ member: Int, owning partitions: [Int32], sentAt: Int64) throws(SimulationFailure) {
        var current: [Int32: Ownership] = [:]
        for partition in partitions {
            let own = Ownership(since: owned[member]?[partition]?.since ?? sentAt, confirmedAt: sentAt)
            current[partition] = own
            for other in owned.keys.sorted() where other != member {
                guard let rival = owned[other]?[partition],
                    min(own.confirmedAt, rival.confirmedAt) - max(own.since, rival.since) > Self.overlapMax
                else { continue }
                throw SimulationFailure(
                    .safety, "\(group): clients \(member) and \(other) both own partition \(partition), and their heartbeats succeed")
            }
        }
        owned[member] = current
    }

    func release(_ member: Int) { owned[member] = nil }
}
