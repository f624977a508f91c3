import Environment
import Testing

@testable import Replication

@Suite struct FlowControlTests {
    @Test func aWindowGrowsWithWhatTheLinkDeliversAndShrinksWhenItSlowsDown() {
        var window = SendWindow(sizes: 100...1000)
        var sizes: [Int] = []
        for round in 1...5 {
            window.noteSent(window.size)
            #expect(!window.isOpen)
            window.confirm(window.sent, horizon: .seconds(1), at: .origin + .milliseconds(round))
            sizes.append(window.size)
        }
        #expect(sizes == [200, 400, 800, 1000, 1000])
        window.noteSent(10)
        window.confirm(window.sent, horizon: .seconds(1), at: .origin + .seconds(5))
        #expect(window.size == 110)
    }

    @Test func aConfirmationOfBytesThatWereNeverSentOpensNothing() {
        var window = SendWindow(sizes: 100...1000)
        window.noteSent(100)
        window.confirm(5000, horizon: .seconds(1), at: .origin)
        #expect(!window.isOpen)
    }

    @Test func aNewWriteWaitsForOneBackloggedPartitionAtMostAndStarvesNone() {
        var queue = SendQueue()
        for id in 1...3 as ClosedRange<UInt64> { queue.add(RaftGroupID(id), wasJustServed: true) }
        var order: [UInt64] = []
        for _ in 0..<8 {
            queue.add(RaftGroupID(9), wasJustServed: false)
            guard let group = queue.takeNext() else { break }
            order.append(group.rawValue)
            if group.rawValue != 9 { queue.add(group, wasJustServed: true) }
        }
        #expect(order == [9, 1, 9, 2, 9, 3, 9, 1])
    }

    @Test(arguments: [(roundTrip: 1, pieces: 1), (roundTrip: 90, pieces: 3)])
    func onlyALongLinkGetsSeveralPiecesAtOnce(roundTrip: Int, pieces: Int) {
        var requests = SnapshotRequests(number: 1, at: .origin)
        let arrival = Instant.origin + .milliseconds(100)
        requests.notePiece(at: arrival)
        #expect(requests.piecesWanted(roundTrip: .milliseconds(roundTrip), at: arrival) == pieces)
    }
}
