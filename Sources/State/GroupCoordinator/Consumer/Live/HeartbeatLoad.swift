/// Counts the members of the consumer groups that one core coordinates, so that their heartbeats can be paced. Confined to the core.
///
/// Small and large groups are counted apart. A large group therefore does not slow down the rebalances of its small neighbours.
package final class HeartbeatLoad {
    private static let smallGroupMax = 32

    private var inSmallGroups = 0
    private var inLargeGroups = 0

    package init() {}

    /// The members that share a heartbeat rate with those of a group of this size, themselves included.
    func members(sharingWithGroupOf size: Int) -> Int { size <= Self.smallGroupMax ? inSmallGroups : inLargeGroups }

    func resizeGroup(from former: Int, to size: Int) {
        if former <= Self.smallGroupMax { inSmallGroups -= former } else { inLargeGroups -= former }
        if size <= Self.smallGroupMax { inSmallGroups += size } else { inLargeGroups += size }
    }
}
