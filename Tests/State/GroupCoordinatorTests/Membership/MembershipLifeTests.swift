import Environment
import TestTraits
import Testing

@testable import GroupCoordinator

@Suite struct MembershipLifeTests {
    @Test(.slow) func partitionsAlwaysHaveOneOwnerAndEveryRequestGetsAResponse() {
        for seed in GroupSeeds.chosen(1...60) {
            let life = RandomMembership(seed: seed)
            life.run(steps: 800)
            guard life.breaches.isEmpty else {
                Issue.record("\(life.breaches.prefix(5).joined(separator: "\n"))\n\(GroupSeeds.repeatIt(seed, "MembershipLifeTests"))")
                return
            }
        }
    }
}
