import Environment
import GroupAssignment
import Testing

struct TaskAssignorTests {
    private typealias Tasks = TaskAssignor.Tasks

    /// - Parameter targets: by member. Members without an entry are new.
    private func input(_ subtopologies: [Int], processes: [Int], targets: [Tasks] = [], standbys: Int = 0) -> TaskAssignor.Input {
        var input = TaskAssignor.Input()
        input.subtopologies = subtopologies.map { ($0, true) }
        input.processSizes = processes
        input.members = (0..<processes.reduce(0, +)).map { (target: $0 < targets.count ? targets[$0] : Tasks(), running: []) }
        input.standbys = standbys
        return input
    }

    @Test func fewTasksAreSpreadOverTheProcesses() {
        let counts = TaskAssignor.assign(input([2], processes: [4, 4])).map(\.active.count)
        #expect(counts[..<4].reduce(0, +) == 1 && counts[4...].reduce(0, +) == 1)
    }

    @Test func aNewcomerGetsTasksOfSeveralSubtopologies() {
        let targets = [Tasks(active: [0, 2, 4, 6]), Tasks(active: [1, 3, 5, 7])]
        #expect(TaskAssignor.assign(input([4, 4], processes: [1, 1, 1], targets: targets))[2].active == [3, 6])
    }

    @Test(arguments: [[2], [1, 1]]) func aMemberKeepsItsLowestPartitions(processes: [Int]) {
        var input = input([4], processes: processes, targets: [Tasks(active: [0, 1, 2, 3])])
        input.members[0].running = [0, 1, 2, 3]
        #expect(TaskAssignor.assign(input).map(\.active) == [[0, 1], [2, 3]])
    }

    @Test func aTaskWithoutOwnerGoesToItsStandby() {
        let targets = [Tasks(active: [0], standby: [3]), Tasks(active: [1], standby: [2])]
        #expect(TaskAssignor.assign(input([4], processes: [1, 1], targets: targets, standbys: 1)).map(\.active) == [[0, 3], [1, 2]])
    }

    // KAFKA-20719
    @Test func aProcessThatReturnsGetsTheTasksWhoseStateItHas() {
        var input = input([4], processes: [1, 1], targets: [Tasks(active: [0, 1, 2, 3])])
        input.stored = [(1, [0, 2])]
        #expect(TaskAssignor.assign(input).map(\.active) == [[1, 3], [0, 2]])
    }

    @Test(arguments: 1...300 as ClosedRange<UInt64>)
    func anyFormerAssignmentBecomesACompleteAndBalancedOneWithTheFewestMoves(seed: UInt64) {
        var random = SeededRandom(seed: seed)
        func list(_ counts: ClosedRange<Int>, _ values: ClosedRange<Int>) -> [Int] {
            (0..<Int.random(in: counts, using: &random)).map { _ in Int.random(in: values, using: &random) }
        }
        var input = input(list(1...4, 1...12), processes: list(1...5, 1...4), standbys: Int(seed % 3))
        for index in input.subtopologies.indices { input.subtopologies[index].hasState = Bool.random(using: &random) }
        let hasState = input.subtopologies.flatMap { Array(repeating: $0.hasState, count: $0.tasks) }
        let processOf = input.processSizes.enumerated().flatMap { Array(repeating: $0.offset, count: $0.element) }
        let members = 0...processOf.count - 1
        for task in hasState.indices {
            for member in list(0...1, members) { input.members[member / Int(1 + seed % 2)].target.active.append(task) }
            for member in Set(list(0...2, members)) { input.members[member].target.standby.append(task) }
            for member in list(0...1, members) { input.members[member].running.append(task) }
        }
        input.stored = input.processSizes.indices.map { ($0, list(0...3, 0...hasState.count - 1)) }

        let result = TaskAssignor.assign(input)
        #expect(result.flatMap(\.active).sorted() == Array(hasState.indices))
        let share = hasState.count / members.count
        #expect(result.allSatisfy { (share...share + 1).contains($0.active.count) })
        for task in hasState.indices {
            let hosts = members.flatMap { member in
                (result[member].active + result[member].standby).filter { $0 == task }.map { _ in member }
            }
            let wanted = hasState[task] ? min(input.standbys, input.processSizes.count - 1) : 0
            #expect(hosts.count == 1 + wanted && Set(hosts.map { processOf[$0] }).count == hosts.count)
        }
        let former = input.members.map(\.target.active)
        let kept: Int = zip(former, result).map { Set($0).intersection($1.active).count }.reduce(0, +)
        let keptExtras = min(hasState.count % members.count, former.count { $0.count > share })
        #expect(kept == former.map { min($0.count, share) }.reduce(keptExtras, +))

        input.members = result.map { ($0, $0.active + $0.standby) }
        #expect(TaskAssignor.assign(input) == result, "an assignment is its own successor")
    }
}
