import Environment
import Testing

@testable import Node

@Suite struct SteeringAgendaTests {
    private let all = (0..<10 as Range<UInt64>).map { RaftGroupID(5000 + $0) }

    private func round(_ agenda: inout SteeringAgenda, active: [RaftGroupID] = []) -> [[RaftGroupID]] {
        _ = agenda.begin(all: all[...], active: active)
        var slices: [[RaftGroupID]] = []
        while agenda.isInRound { slices.append(agenda.takeSlice()) }
        return slices
    }

    @Test func everyRoundIsFullOnACoreWithFewPartitions() {
        var agenda = SteeringAgenda(sliceSize: 10)
        for _ in 0..<3 { #expect(round(&agenda) == [all]) }
    }

    @Test(arguments: [100, 500, 1000]) func sleepingPartitionsCostAtMostAHundredVisitsARound(count: Int) {
        let groups = (0..<count).map { RaftGroupID(5000 + UInt64($0)) }
        var agenda = SteeringAgenda(sliceSize: 1000)
        var visits = 0
        for _ in 0..<60 {
            _ = agenda.begin(all: groups[...], active: [])
            visits += agenda.takeSlice().count
        }
        #expect(visits <= 60 * 100)
        #expect(visits >= 6 * count, "at least every tenth round is full")
    }

    @Test func roundsBetweenFullOnesVisitOnlyActiveAndWatchedPartitions() {
        var agenda = SteeringAgenda(sliceSize: 2)
        #expect(round(&agenda).map(\.count) == [2, 2, 2, 2, 2])
        agenda.watch(all[7])
        #expect(round(&agenda, active: [all[3]]) == [[all[3], all[7]]])
        // Once more after it has fallen asleep.
        #expect(round(&agenda) == [[all[3]]])
        #expect(round(&agenda).isEmpty)
        #expect(round(&agenda).isEmpty)
        #expect(Array(round(&agenda).joined()) == all)
        agenda.watchAll()
        #expect(Array(round(&agenda).joined()) == all)
    }
}
