import ClusterMetadata
import Environment
import Testing

@testable import Node

struct CoreServiceListTests {
    private final class Calls {
        var names: [String] = []
    }

    private final class Probe: CoreService {
        private let name: String
        private let delay: Duration?
        private let calls: Calls

        init(_ name: String, dueIn delay: Duration?, _ calls: Calls) { (self.name, self.delay, self.calls) = (name, delay, calls) }

        func turn(at now: Instant) -> Instant? {
            calls.names.append("turn of \(name)")
            return delay.map { now + $0 }
        }

        func metadataChanged(_ delta: MetadataDelta, _ image: MetadataImage) { calls.names.append("metadata for \(name)") }
    }

    private let calls = Calls()
    private let now = Instant.origin + .seconds(100)

    @Test func turnsAndMetadataChangesReachTheServicesInTheOrderOfTheList() {
        let list = CoreServiceList([Probe("a", dueIn: .seconds(2), calls), nil, Probe("b", dueIn: .seconds(1), calls)])
        _ = list.turn(at: now)
        list.metadataChanged(MetadataDelta(), MetadataImage())
        #expect(calls.names == ["turn of a", "turn of b", "metadata for a", "metadata for b"])
    }

    @Test func theEarliestDeadlineWins() {
        let delays: [Duration?] = [nil, .seconds(3), .seconds(1), .seconds(2), nil]
        #expect(CoreServiceList(delays.map { Probe("", dueIn: $0, calls) }).turn(at: now) == now + .seconds(1))
    }

    @Test func thereIsNoDeadlineIfNoServiceHasOne() {
        #expect(CoreServiceList([Probe("a", dueIn: nil, calls)]).turn(at: now) == nil)
    }
}
