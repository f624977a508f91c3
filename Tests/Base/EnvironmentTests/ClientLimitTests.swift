import Environment
import Testing

@Suite struct ClientLimitTests {
    @Test func oneUserGetsHalfAndTheLastEighthIsForSmallUsers() {
        #expect(FairShare.allows(own: 3200, total: 5600, limit: 6400))
        #expect(!FairShare.allows(own: 3201, total: 3201, limit: 6400))
        #expect(!FairShare.allows(own: 101, total: 5601, limit: 6400))
        #expect(FairShare.allows(own: 100, total: 6400, limit: 6400))
        #expect(!FairShare.allows(own: 1, total: 6401, limit: 6400))
    }

    @Test func aShortenedNameEndsWithAWholeScalar() {
        #expect((0...5).map { "a€b".prefix(bytesMax: $0) } == ["", "a", "a", "a", "a€", "a€b"])
    }
}
