import Platform
import Synchronization
import TestTraits
import Testing

@Suite(.realTime) struct AssistedLaneTests {
    private final class Record: Sendable {
        let numbers = Mutex<[Int]>([])
    }

    @Test func jobsThatRunTogetherTakeOnePlaceInTheOrder() async {
        let (lane, record) = (AssistedLane(name: "test", threads: 4), Record())
        @Sendable func note(_ number: Int) { record.numbers.withLock { $0.append(number) } }
        lane.run { note(0) }
        lane.run(together: (1...200).map { number in { @Sendable in note(number) } })
        await withCheckedContinuation { (done: CheckedContinuation<Void, Never>) in
            lane.run {
                note(201)
                done.resume()
            }
        }
        let numbers = record.numbers.withLock { $0 }
        #expect(numbers.first == 0 && numbers.last == 201 && numbers.sorted() == Array(0...201))
    }
}
