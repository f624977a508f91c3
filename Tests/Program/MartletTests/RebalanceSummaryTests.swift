import KafkaMessages
import Testing

@testable import ClusterTools

struct RebalanceSummaryTests {
    private func rebalance(_ kinds: [Int8]) -> DescribeGroupsResponse.Rebalance {
        .with { rebalance in
            rebalance.generation = 7
            rebalance.begunAtMs = 1_764_000_000_123
            rebalance.causes = kinds.map { kind in
                .with {
                    $0.kind = kind
                    $0.memberId = "x-1"
                    $0.clientId = "x"
                    $0.ms = 45_012
                }
            }
            rebalance.joinMs = 3210
            rebalance.lastToJoin = "y-1"
            rebalance.syncMs = 84
            rebalance.members = 2
        }
    }

    @Test func aStreamsGroupIsNotAdvisedToUseStaticMembers() {
        let stories = RebalanceSummary.stories(of: [[15], [5], [5], [5]].map { rebalance($0) }, endingAs: "streams")
        #expect(stories[0].words[0].hasPrefix("epoch 7") && stories[0].words[0].hasSuffix("the assignor's settings changed"))
        let advice = RebalanceSummary.advice(for: stories)
        #expect(advice.count == 1 && !advice.joined().contains("group.instance.id"))
    }

    @Test func aRebalanceIsExplainedInWords() {
        #expect(
            RebalanceSummary(rebalance([4, 1])).words == [
                "generation 7 began 2025-11-24T16:00:00.123Z because member x-1 (client x) sent no heartbeat for 45.0 s, its session timeout",
                "  then member x-1 (client x) joined",
                "  formed after 3.2 s with 2 members, last to join was y-1; assigned after another 84 ms",
            ])
    }

    @Test func aLeaderThatRejoinsIsGivenNoCauseThatWasNotObserved() {
        var rejoin = rebalance([8])
        let story = RebalanceSummary(rejoin)
        #expect(story.causes.map(\.words) == ["member x-1 (client x), the leader, rejoined and gave no reason"])
        #expect(
            RebalanceSummary.advice(for: [story, story, story]) == [
                "3 of the last 3 rebalances: the leader rejoins of its own accord. Look for the reason in that client's log"
            ])
        rejoin.causes[0].detail = "its assignment had other partitions of orders"
        #expect(RebalanceSummary(rejoin).causes[0].words.hasSuffix("rejoined: its assignment had other partitions of orders"))
    }

    @Test func aRunningRebalanceNamesTheAwaitedMembers() {
        var running = rebalance([2])
        running.generation = -1
        running.waitsFor = ["a", "b"]
        let story = RebalanceSummary(running)
        #expect(story.generation == nil)
        #expect(story.words.last == "  in progress for 3.2 s, waiting for a, b")
    }

    @Test func aConsumerProtocolRebalanceLastsUntilAllMembersHaveReconciled() {
        var (replaced, latest) = (rebalance([1]), rebalance([13]))
        (replaced.syncMs, latest.syncMs, latest.waitsFor) = (-1, -1, ["a"])
        #expect(
            RebalanceSummary.stories(of: [rebalance([1]), replaced, latest], endingAs: "consumer").map(\.words.last) == [
                "  assigned after 3.2 s to 2 members; reconciled after another 84 ms, last was y-1",
                "  assigned after 3.2 s to 2 members; replaced before all members had reconciled",
                "  assigned after 3.2 s to 2 members; waiting for a to revoke partitions",
            ])
    }

    @Test func eachRebalanceKeepsTheProtocolOfItsTime() {
        var (upgrade, downgrade) = (rebalance([16, 1]), rebalance([2, 16]))
        (upgrade.causes[0].detail, downgrade.causes[1].detail) = ("consumer", "classic")
        let stories = RebalanceSummary.stories(of: [rebalance([1]), upgrade, rebalance([1]), downgrade], endingAs: "classic")
        #expect(stories.map(\.type) == ["classic", "consumer", "consumer", "classic"])
    }

    @Test func everyCauseHasWordsAndANameOfItsOwn() {
        // 1...16 are those of RebalanceCause; 99 is one of a newer Martlet.
        let causes = RebalanceSummary(rebalance(Array(1...16) + [99])).causes
        #expect(Set(causes.map(\.kind)).count == 17)
        #expect(Set(causes.map(\.words)).count == 17)
        #expect(causes.last?.kind == "unknown99")
    }

    @Test func joinsAndLeavesGetTheirAdviceOnce() {
        let (join, leave) = (RebalanceSummary(rebalance([1])), RebalanceSummary(rebalance([2])))
        #expect(RebalanceSummary.advice(for: [join, leave, join, leave, join, leave]).count == 1)
    }

    @Test func adviceNeedsTheSameCauseThreeTimes() {
        let expiry = RebalanceSummary(rebalance([4]))
        let join = RebalanceSummary(rebalance([1, 4]))
        #expect(RebalanceSummary.advice(for: [expiry, expiry, join, join]).isEmpty)
        #expect(RebalanceSummary.advice(for: [expiry, expiry, expiry, join]).first?.hasPrefix("3 of the last 4") == true)
    }

    @Test func onlyMembersThatAreReplacedCountAsChurn() {
        let (join, leave) = (RebalanceSummary(rebalance([1])), RebalanceSummary(rebalance([2])))
        #expect(RebalanceSummary.advice(for: [join, join, join, leave, leave, leave]).isEmpty)
        #expect(RebalanceSummary.advice(for: [join, leave, join, leave, join]).count == 1)
    }

    @Test func membersThatAFailoverHasCostGetNoAdvice() {
        var lost = rebalance([4])
        lost.causes[0].detail = "none had arrived since the coordinator's failover"
        let (join, expiry) = (RebalanceSummary(rebalance([1])), RebalanceSummary(lost))
        #expect(expiry.causes[0].words.hasSuffix("its session timeout: none had arrived since the coordinator's failover"))
        #expect(RebalanceSummary.advice(for: [join, join, join, expiry, expiry, expiry, join, join, join]).isEmpty)
    }

    @Test func durationsAreShownInAReadableUnit() {
        #expect(
            [0, 999, 1000, 45_999, 599_999, 600_000].map { RebalanceSummary.span($0) } == [
                "0 ms", "999 ms", "1.0 s", "45.9 s", "599.9 s", "10 min",
            ])
    }
}
