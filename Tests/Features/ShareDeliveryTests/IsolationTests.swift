import Environment
import KafkaProtocol
import Testing

@testable import ShareDelivery

@Suite struct IsolationTests {
    private let holder = LockHolder(member: Name("w1"), session: 1)

    private func reserve(in queue: TestQueue) -> Acquisition {
        var allowance = FetchAllowance(records: 10, bytes: .max)
        allowance.reservesLastDelivery = true
        return queue.dispatcher.acquire(
            from: [queue.window], below: .max, for: holder, within: &allowance, queue.state, at: queue.time)
    }

    @Test func aReservedRecordGoesToNobodyAndBlocksOnlyItsKey() throws {
        let queue = TestQueue(keys: "aab") { $0.deliveryCountLimit = 2 }
        try queue.acknowledge(queue.fetch(max: 1), .release)
        let taken = reserve(in: queue)
        #expect(taken.reserved == 0 && taken.ranges.isEmpty)
        queue.configure { $0.readsCommitted = true }
        #expect(try queue.fetch(by: 2) == [2])
        #expect(queue.violations == [])
        queue.dispatcher.endReservation(of: 0, queue.state, at: queue.time)
        #expect(try queue.fetch() == [0])
    }

    @Test(arguments: ["", "a"]) func aReservedRecordDoesNotWaitForItsBackoffAgain(keys: String) throws {
        let queue = TestQueue(records: 1, keys: keys) {
            $0.deliveryCountLimit = 2
            $0.backoff = .seconds(600)
        }
        try queue.acknowledge(queue.fetch(), .release)
        queue.configure { $0.backoff = .seconds(1) }
        queue.milliseconds += 2000
        try queue.settle()
        try #require(reserve(in: queue).reserved == 0)
        queue.dispatcher.endReservation(of: 0, queue.state, at: queue.time)
        #expect(try queue.fetch() == [0])
    }

    @Test func theRecordIsOfferedOnlyOnceNoNodeIsBusy() throws {
        let queue = TestQueue(records: 1)
        let late = Instant.origin + .seconds(30)
        var isolation = Isolation(of: holder, for: 0, number: 1, lockDuration: .seconds(30), at: .origin)
        var offers: [Int64?] = []
        for isBusy in [true, false] {
            isolation.noteResponses(isBusy: isBusy, at: .origin)
            offers.append(isolation.offer())
            #expect(isolation.isOver(in: queue.dispatcher, at: late))
        }
        #expect(offers == [nil, 0])
        try queue.fetch()
        isolation.noteDelivery()
        #expect(!isolation.isOver(in: queue.dispatcher, at: late))
        try queue.acknowledge([0], .accept)
        #expect(isolation.isOver(in: queue.dispatcher, at: .origin))
    }

    @Test func aMemberIsPausedUntilEachPauseHasEndedOrExpired() {
        let member = MemberPauses.Member(holder.member, of: Name("g"))
        var pauses = MemberPauses()
        for partition in [RaftGroupID(1), RaftGroupID(2)] { pauses.renew(member, for: partition, number: 2, at: .origin) }
        let results = [
            pauses.end(member, for: RaftGroupID(1), number: 2), pauses.end(member, for: RaftGroupID(2), number: 1),
            pauses.expire(member, for: RaftGroupID(2), at: .origin),
            pauses.expire(member, for: RaftGroupID(2), at: .origin + MemberPauses.duration),
        ]
        #expect(results == [false, false, false, true])
    }
}
