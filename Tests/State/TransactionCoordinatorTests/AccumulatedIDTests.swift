import Coordination
import Environment
import KafkaProtocol
import TestTraits
import Testing

@testable import TransactionCoordinator

/// No turn does work in proportion to the idle ids.
struct AccumulatedIDTests {
    private let host = TestTransactions()
    private let slice = NameCursor.stepsPerTurn
    private static let idBytes = 512 + 7

    /// A new leader inherits the ids, which are all idle.
    private func inherit(_ count: Int) {
        for number in 0..<count {
            let producer = ProducerIdentity(id: Int64(100_000 + number), epoch: 0)
            host.commitWithoutLeader(
                TransactionRecord(
                    "s\(100_000 + number)", at: WallTime(milliseconds: 0), .initialized(producer, former: nil, timeoutMilliseconds: 1)))
        }
        host.changeLeader()
    }

    /// Runs the turns of the next deadline.
    /// - Returns: by how much each has changed the figure.
    private func turns(changing figure: () -> Int) -> [Int] {
        var changes: [Int] = []
        repeat {
            let before = figure()
            host.runNextTurn()
            changes.append(abs(figure() - before))
        } while host.logic.nextDeadline.map({ $0 <= host.now }) ?? false
        return changes
    }

    @Test(.slow, arguments: [2, 20]) func aNewLeaderCountsOneSliceInATurnAndServesMeanwhile(slices: Int) throws {
        let producer = try #require(host.initialize("zopen00")).get()
        #expect(host.join(producer, [5000], of: "zopen00") == ErrorCode.none)
        inherit(slices * slice - 1)
        #expect(host.logic.memory.bytes == slice * Self.idBytes)
        #expect(host.logic.deadlines["zopen00"] != nil, "an open transaction is watched at once")
        #expect(turns { host.logic.memory.bytes }.max() == slice * Self.idBytes)
        #expect(host.logic.memory.bytes == slices * slice * Self.idBytes)
        host.changeLeader()
        for name in ["a000000", "zz00000", "s\(100_000 + slice)"] { _ = try #require(host.initialize(name)).get() }
        host.advance(.zero)
        #expect(host.logic.memory.bytes == (slices * slice + 2) * Self.idBytes, "no id is counted twice")
    }

    @Test(.slow, arguments: [2, 20]) func expiryVisitsOneSliceInATurn(slices: Int) {
        inherit(slices * slice)
        host.advance(.zero)
        #expect(turns { host.committed.transactions.count } == Array(repeating: 0, count: slices))
        host.logic.settings.expirationMilliseconds = 1000
        #expect(turns { host.committed.transactions.count } == Array(repeating: slice, count: slices))
        #expect(host.logic.memory.bytes == 0)
    }
}
