/// The `roundrobin` assignor of Kafka's clients: goes round the members, and gives each partition to the next one that subscribes to it.
enum RoundRobinAssignor {
    /// The next member of a cohort. `turn` is the member's number, plus the number of members for each round that has been completed.
    private struct Candidate {
        var turn: Int
        let cohort: Int
        var position: Int
    }

    static func owners(in group: IndexedGroup) -> [Int] {
        var owners: [Int] = []
        owners.reserveCapacity(group.partitionCount)
        var heap: [Candidate] = []
        for (partitions, cohorts) in zip(group.partitionsOfTopic, group.cohortsOfTopic) where !partitions.isEmpty {
            let start = owners.last.map { $0 + 1 } ?? 0
            heap.removeAll(keepingCapacity: true)
            for cohort in cohorts.lazy.map(Int.init) {
                heap.append(candidate(at: firstPosition(from: start, in: group.membersOfCohort[cohort]), of: cohort, in: group))
            }
            for index in (0..<heap.count / 2).reversed() { siftDown(index, in: &heap) }
            for _ in partitions {
                owners.append(heap[0].turn % group.memberCount)
                heap[0] = candidate(at: heap[0].position + 1, of: heap[0].cohort, in: group)
                siftDown(0, in: &heap)
            }
        }
        if let racks = RackPreference(group) { racks.improve(&owners, in: group) }
        return owners
    }

    private static func candidate(at position: Int, of cohort: Int, in group: IndexedGroup) -> Candidate {
        let members = group.membersOfCohort.positions(of: cohort)
        let (round, index) = position.quotientAndRemainder(dividingBy: members.count)
        let member = group.membersOfCohort.item(at: members.lowerBound + index)
        return Candidate(turn: round * group.memberCount + member, cohort: cohort, position: position)
    }

    private static func firstPosition(from start: Int, in members: ArraySlice<Int32>) -> Int {
        var low = 0
        var high = members.count
        while low < high {
            let middle = (low + high) / 2
            if members[members.startIndex + middle] < start { low = middle + 1 } else { high = middle }
        }
        return low
    }

    private static func siftDown(_ start: Int, in heap: inout [Candidate]) {
        var parent = start
        while case var child = 2 * parent + 1, child < heap.count {
            if child + 1 < heap.count, heap[child + 1].turn < heap[child].turn { child += 1 }
            guard heap[child].turn < heap[parent].turn else { return }
            heap.swapAt(parent, child)
            parent = child
        }
    }
}
