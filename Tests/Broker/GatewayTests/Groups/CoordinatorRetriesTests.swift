import Testing

@testable import Gateway

@Suite struct CoordinatorRetriesTests {
    @Test func aNewOperationWaitsForEarlierOnesAndAllAreRetriedInOrder() {
        var retries = CoordinatorRetries<String>()
        let (first, second) = (retries.issue(), retries.issue())
        let startsTimer = [retries.add("second", as: second.number), retries.add("first", as: first.number)]
        let third = retries.issue()
        _ = retries.add("third", as: third.number)
        #expect(!retries.isReadyToRelay)
        let due = retries.takeAll()
        #expect(!second.mustWait && third.mustWait && startsTimer == [true, false])
        #expect(due.map { $0.operation } == ["first", "second", "third"])
        #expect(due.map { $0.isOvertaken } == [false, false, false])
    }

    @Test func anOperationIsNotRetriedAfterALaterOneHasReachedTheCoordinator() {
        var retries = CoordinatorRetries<String>()
        let (first, _, third) = (retries.issue(), retries.issue(), retries.issue())
        _ = retries.add("first", as: first.number)
        _ = retries.add("third", as: third.number)
        let due = retries.takeAll()
        #expect(due.map { $0.isOvertaken } == [true, false])
    }

    /// A coordinator that steps down rejects the second commit at once, and fails the first at the end of its turn.
    @Test func aMissWaitsForAnEarlierOperationThatIsStillRunning() {
        var retries = CoordinatorRetries<String>()
        let (first, second) = (retries.issue(), retries.issue())
        _ = retries.add("second", as: second.number, isMiss: true)
        #expect(!retries.isReadyToRelay)
        _ = retries.add("first", as: first.number, isMiss: true)
        #expect(retries.isReadyToRelay)
        let due = retries.takeAll()
        #expect(due.map { $0.operation } == ["first", "second"])
        #expect(due.map { $0.isOvertaken } == [false, false])
        #expect(!retries.isReadyToRelay)
    }

    @Test(arguments: [false, true]) func aMissWaitsOnlyUntilALaterOperationReturns(awaitsElection: Bool) {
        var retries = CoordinatorRetries<String>()
        let (first, second) = (retries.issue(), retries.issue())
        _ = retries.add("first", as: first.number, isMiss: true)
        #expect(!retries.isReadyToRelay)
        if awaitsElection { _ = retries.add("second", as: second.number) } else { retries.noteEnded() }
        #expect(retries.isReadyToRelay)
        let due = retries.takeAll()
        #expect(due[0].isOvertaken == !awaitsElection)
    }
}
