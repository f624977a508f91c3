/// Assigns partitions to members of a share group (KIP-932) that have the same subscription. Members and partitions are numbered from 0.
///
/// All partitions get the same number of members, every member gets a partition, and the members' counts differ by at most one. A member
/// keeps what it has where that allows. An assignment that already meets these rules does not change.
package struct ShareAssignor {
    private var held: [Set<Int>]
    /// The number of members of each partition.
    private var counts: [Int]
    private let membersEach: Int

    /// - Parameters:
    ///   - current: the partitions that each member has. Each must be below `partitions`.
    ///   - membersMin: how many members each partition gets at least, if there are that many.
    /// - Returns: each member's partitions, sorted.
    package static func assign(partitions: Int, current: [[Int]], membersMin: Int) -> [[Int]] {
        guard partitions > 0, !current.isEmpty else { return current.map { _ in [] } }
        let membersEach = min(current.count, max(membersMin, (current.count + partitions - 1) / partitions))
        var assignor = ShareAssignor(held: current.map(Set.init), counts: Array(repeating: 0, count: partitions), membersEach: membersEach)
        assignor.trimPartitions()
        let quotas = assignor.quotas
        assignor.trimMembers(to: quotas)
        assignor.fill(to: quotas)
        return assignor.held.map { $0.sorted() }
    }

    private var membersByFallingLoad: [Int] { held.indices.sorted { (held[$1].count, $0) < (held[$0].count, $1) } }

    /// The larger quotas go to the members that already have the most.
    private var quotas: [Int] {
        let (each, extra) = (counts.count * membersEach).quotientAndRemainder(dividingBy: held.count)
        var quotas = Array(repeating: each, count: held.count)
        for member in membersByFallingLoad.prefix(extra) { quotas[member] += 1 }
        return quotas
    }

    private mutating func trimPartitions() {
        for member in membersByFallingLoad.reversed() {
            held[member] = held[member].filter { [counts, membersEach] in counts[$0] < membersEach }
            for partition in held[member] { counts[partition] += 1 }
        }
    }

    /// Members give up different partitions, because a newcomer can take each partition only once.
    private mutating func trimMembers(to quotas: [Int]) {
        for member in held.indices where held[member].count > quotas[member] {
            let excess = held[member].sorted { (counts[$0], $0) < (counts[$1], $1) }.dropFirst(quotas[member])
            held[member].subtract(excess)
            for partition in excess { counts[partition] -= 1 }
        }
    }

    private mutating func fill(to quotas: [Int]) {
        var open = held.indices.filter { held[$0].count < quotas[$0] }
        var offers: [[Int]] = []
        var next = 0
        for partition in counts.indices {
            for _ in counts[partition]..<membersEach {
                let step = open.indices.first { !held[open[(next + $0) % open.count]].contains(partition) }
                next = (next + (step ?? 0)) % open.count
                let member = open[next]
                if step != nil { held[member].insert(partition) } else { exchange(partition, filling: member, offers: &offers) }
                if held[member].count == quotas[member] { open.remove(at: next) } else { next += 1 }
            }
        }
    }

    /// Every member with room has the partition already. A full member takes it, and passes one of its others on to `member`. It has one
    /// that `member` lacks, because it has at least as many.
    /// - Parameter offers: each member's partitions that were not considered yet, so that a series of exchanges takes linear time.
    private mutating func exchange(_ partition: Int, filling member: Int, offers: inout [[Int]]) {
        guard let other = held.firstIndex(where: { !$0.contains(partition) }) else { return }
        if offers.isEmpty { offers = held.map { _ in [] } }
        while true {
            if offers[other].isEmpty { offers[other] = held[other].sorted() }
            let passed = offers[other].removeLast()
            guard held[member].insert(passed).inserted else { continue }
            held[other].remove(passed)
            held[other].insert(partition)
            return
        }
    }
}
