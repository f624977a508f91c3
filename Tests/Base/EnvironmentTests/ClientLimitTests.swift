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

    @Test func omittedLogLinesAreCountedInTheNextOne() {
        let limiter = LogLimiter(burst: 2, interval: .seconds(10))
        #expect((0..<5).map { limiter.line("\($0)", at: .origin) } == ["0", "1", nil, nil, nil])
        #expect(limiter.line("5", at: .origin + .seconds(10)) == "5 (3 similar lines were omitted)")
        #expect(limiter.line("6", at: .origin + .seconds(10)) == nil)
    }

    @Test func aShortenedNameEndsWithAWholeScalar() {
        #expect((0...5).map { "a€b".prefix(bytesMax: $0) } == ["", "a", "a", "a", "a€", "a€b"])
    }
}
