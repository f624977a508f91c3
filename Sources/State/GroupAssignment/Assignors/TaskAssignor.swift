/// Assigns the tasks of a streams group (KIP-1071). Tasks are numbered from 0, one subtopology after another, and members likewise by
/// process.
///
/// The members' counts of active tasks differ by at most one, with the fewest moves possible. A task that moves goes to a process that has
/// its state, if one has room. An assignment that already meets these rules does not change.
package struct TaskAssignor {
    package struct Tasks: Equatable, Sendable {
        package var active: [Int]
        package var standby: [Int]

        package init(active: [Int] = [], standby: [Int] = []) {
            self.active = active
            self.standby = standby
        }
    }

    /// Every task number in it must exist.
    package struct Input: Sendable {
        package var subtopologies: [(tasks: Int, hasState: Bool)] = []
        /// The number of members in each process, which is at least 1.
        package var processSizes: [Int] = []
        /// For each member, its last target, and the tasks that it still runs in either role.
        package var members: [(target: Tasks, running: [Int])] = []
        /// The tasks whose state a process may still have on disk. Earlier entries take precedence.
        package var stored: [(process: Int, tasks: [Int])] = []
        /// For each task with state. There are fewer if the other processes are fewer.
        package var standbys = 0

        package init() {}
    }

    private let input: Input
    /// The members of each process.
    private let processes: [Range<Int>]
    /// The process of each member.
    private let processOf: [Int]
    /// The member for which each task is active, and those that have it as a standby.
    private var owners: [Int?]
    private var standbys: [[Int]]

    /// - Returns: each member's tasks, sorted.
    package static func assign(_ input: Input) -> [Tasks] {
        guard !input.members.isEmpty else { return [] }
        var assignor = TaskAssignor(input)
        var loads = assignor.assignActiveTasks()
        assignor.assignStandbys(&loads)
        var result = input.members.map { _ in Tasks() }
        for (task, owner) in assignor.owners.enumerated() {
            if let owner { result[owner].active.append(task) }
            for member in assignor.standbys[task] { result[member].standby.append(task) }
        }
        return result
    }

    private init(_ input: Input) {
        self.input = input
        var end = 0
        processes = input.processSizes.map { size in
            end += size
            return end - size..<end
        }
        processOf = input.processSizes.enumerated().flatMap { Array(repeating: $0.offset, count: $0.element) }
        owners = Array(repeating: nil, count: input.subtopologies.reduce(0) { $0 + $1.tasks })
        standbys = Array(repeating: [], count: owners.count)
    }

    /// All members, taken from the processes in turn and in proportion to their sizes. Within a process, the most loaded comes first.
    private func interleaved(by loads: [Int]) -> [Int] {
        var positions = Array(repeating: 0.0, count: loads.count)
        for process in processes {
            for (rank, member) in process.sorted(by: { (loads[$1], $0) < (loads[$0], $1) }).enumerated() {
                positions[member] = (Double(rank) + 0.5) / Double(process.count)
            }
        }
        return loads.indices.sorted { (positions[$0], $0) < (positions[$1], $1) }
    }

    // MARK: - Active tasks

    private mutating func assignActiveTasks() -> MemberLoads {
        let members = input.members
        var owners = owners
        var counts = members.map { _ in 0 }
        for member in members.indices {
            for task in members[member].target.active where owners[task] == nil {
                owners[task] = member
                counts[member] += 1
            }
        }
        // Every member gets `share` tasks, and `extras` members get one more.
        let share = owners.count / members.count
        var extras = owners.count % members.count
        var kept = counts.map { min($0, share) }
        for member in interleaved(by: counts) where counts[member] > share && extras > 0 {
            kept[member] += 1
            extras -= 1
        }
        var surplus = zip(counts, kept).map { $0 - $1 }
        var loads = MemberLoads(kept, tieOrder: interleaved(by: kept))
        func offer(_ task: Int, to candidates: Range<Int>) {
            guard owners[task].map({ surplus[$0] > 0 }) ?? true, let member = loads.least(in: candidates) else { return }
            guard loads[member] < share || (loads[member] == share && extras > 0) else { return }
            if loads[member] == share { extras -= 1 }
            if let former = owners[task] { surplus[former] -= 1 }
            owners[task] = member
            loads.add(1, to: member)
        }

        let warm = members.map { $0.running + $0.target.standby }
        for member in members.indices { for task in warm[member] { offer(task, to: member..<member + 1) } }
        for (index, member) in members.enumerated() {
            // As in Kafka, a thread keeps its lowest partitions.
            let tasks: [Int] = member.target.active + member.target.standby + member.running
            for task in tasks.reversed() { offer(task, to: processes[processOf[index]]) }
        }
        for (process, tasks) in input.stored { for task in tasks { offer(task, to: processes[process]) } }
        // Members give up their highest partitions, and begin with different subtopologies, so that a newcomer gets tasks of several.
        let places = input.subtopologies.enumerated().flatMap { index, part in (0..<part.tasks).map { (index, $0) } }
        let ranks = zip(places, owners).map { place, owner in (place.1, (place.0 + (owner ?? 0)) % input.subtopologies.count) }
        for task in owners.indices.sorted(by: { ranks[$0] > ranks[$1] }) {
            guard let owner = owners[task], surplus[owner] > 0 else { continue }
            surplus[owner] -= 1
            owners[task] = nil
        }
        for task in owners.indices { offer(task, to: members.indices) }
        self.owners = owners
        return loads
    }

    // MARK: - Standby tasks

    private mutating func assignStandbys(_ loads: inout MemberLoads) {
        let wanted = min(input.standbys, processes.count - 1)
        guard wanted > 0 else { return }
        let hasState = input.subtopologies.flatMap { Array(repeating: $0.hasState, count: $0.tasks) }
        func add(_ task: Int, to member: Int?) {
            guard let member, hasState[task], standbys[task].count < wanted, !hosts(of: task).contains(processOf[member]) else { return }
            standbys[task].append(member)
            loads.add(1, to: member)
        }
        for (index, member) in input.members.enumerated() { for task in member.target.standby { add(task, to: index) } }
        for (index, member) in input.members.enumerated() { for task in member.target.active + member.running { add(task, to: index) } }
        for (process, tasks) in input.stored { for task in tasks { add(task, to: loads.least(in: processes[process])) } }
        for task in owners.indices where hasState[task] {
            for _ in standbys[task].count..<wanted { add(task, to: leastLoaded(without: task, loads)) }
        }
        // Members above the average give first. One below it would only have to get another standby afterwards.
        let total = standbys.reduce(owners.count) { $0 + $1.count }
        for level in [(total + input.members.count - 1) / input.members.count, 0] {
            while moveStandbys(above: level, &loads) {}
        }
    }

    /// Moves each standby whose member has at least two tasks more than another that could take it.
    /// - Returns: whether any has moved.
    private mutating func moveStandbys(above level: Int, _ loads: inout MemberLoads) -> Bool {
        var hasMoved = false
        for task in owners.indices {
            for member in standbys[task] where loads[member] > level {
                standbys[task].removeAll { $0 == member }
                let lighter = leastLoaded(without: task, loads).flatMap { loads[$0] + 2 <= loads[member] ? $0 : nil }
                standbys[task].append(lighter ?? member)
                guard let lighter else { continue }
                loads.add(-1, to: member)
                loads.add(1, to: lighter)
                hasMoved = true
            }
        }
        return hasMoved
    }

    /// The processes that have the task in either role.
    private func hosts(of task: Int) -> [Int] { (standbys[task] + (owners[task].map { [$0] } ?? [])).map { processOf[$0] } }

    /// The least loaded member whose process does not have the task.
    private func leastLoaded(without task: Int, _ loads: MemberLoads) -> Int? {
        var best: Int?
        var start = 0
        for process in hosts(of: task).sorted() {
            best = loads.least(in: start..<processes[process].lowerBound, or: best)
            start = processes[process].upperBound
        }
        return loads.least(in: start..<processOf.count, or: best)
    }
}

/// The members' task counts, in a segment tree that finds the least loaded member of any range in logarithmic time.
private struct MemberLoads {
    private var loads: [Int]
    private var ranks: [Int]
    /// Node `i` has the lighter member of nodes `2i` and `2i + 1`. The second half are the members themselves.
    private var nodes: [Int]

    /// - Parameter tieOrder: all members. Among those with equal loads, the earlier one counts as the lighter.
    init(_ loads: [Int], tieOrder: [Int]) {
        self.loads = loads
        ranks = loads
        nodes = loads + loads.indices
        for (rank, member) in tieOrder.enumerated() { ranks[member] = rank }
        for node in loads.indices.dropFirst().reversed() { nodes[node] = lighter(nodes[2 * node], nodes[2 * node + 1]) }
    }

    subscript(member: Int) -> Int { loads[member] }

    mutating func add(_ step: Int, to member: Int) {
        loads[member] += step
        var node = (loads.count + member) / 2
        while node > 0 {
            nodes[node] = lighter(nodes[2 * node], nodes[2 * node + 1])
            node /= 2
        }
    }

    func least(in members: Range<Int>, or other: Int? = nil) -> Int? {
        var best = other
        var low = loads.count + members.lowerBound
        var high = loads.count + members.upperBound
        while low < high {
            if low % 2 == 1 { best = lighter(best ?? nodes[low], nodes[low]) }
            if high % 2 == 1 { best = lighter(best ?? nodes[high - 1], nodes[high - 1]) }
            low = (low + 1) / 2
            high /= 2
        }
        return best
    }

    private func lighter(_ one: Int, _ other: Int) -> Int { (loads[one], ranks[one]) <= (loads[other], ranks[other]) ? one : other }
}
