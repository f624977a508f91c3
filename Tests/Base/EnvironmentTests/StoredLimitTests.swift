import Environment
import Testing

struct StoredLimitTests {
    private let limit = StoredLimit("users", counts: "users", effect: "rejects new users", remedy: "delete unused users")

    @Test func aLimitWarnsFrom80PercentUntilItIsReached() {
        let problems = [79, 80, 100].map { limit.usage($0, of: 100, in: "the cluster").problem }
        #expect(problems.map(\.?.kind) == [nil, .limitNear, .limitReached])
        #expect(problems[1]?.text == "the cluster has 80 users, which is 80% of its limit; at 100 the node rejects new users")
        #expect(problems[2]?.text == "it rejects new users: the cluster has reached its limit of 100 users")
    }

    @Test(arguments: [(own: 400, total: 400), (own: 100, total: 700)])
    func aSharedLimitWarnsBeforeItRejectsAUser(own: Int, total: Int) {
        #expect(FairShare.allows(own: own, total: total, limit: 1000))
        #expect(limit.usage(largestUser: own, total: total, of: 1000, in: "the node").ratio == 0.8)
        #expect(!FairShare.allows(own: own * 5 / 4 + 1, total: total * 5 / 4 + 1, limit: 1000))
    }

    @Test func theFullestHolderStandsForItsLimit() {
        let usages = [10, 90, 50].map { limit.usage($0, of: 100, in: "shard \($0)") }
        #expect(LimitUsage.highest(of: usages).map(\.holder) == ["shard 90"])
    }
}
