import Gateway
import KafkaProtocol
import NodeFixtures
import Testing

@Suite struct RequestSamplesTests {
    @Test func everyServedAPIHasASample() throws {
        let core = try NodeFixture().cores[0].gateway
        let served = ApiKey.allCases.filter { core.versions(of: $0) != nil }
        #expect(Set(served) == Set(RequestSamples.all.keys).union(RequestSamples.without))
        #expect(RequestSamples.without.isDisjoint(with: RequestSamples.all.keys))
    }
}
