import Environment
import Testing

@testable import GroupCoordinator

@Suite struct MembershipLifeTests {
    @Test func partitionsAlwaysHaveOneOwnerAndEveryRequestGetsAResponse() {
        for seed in GroupSeeds.chosen(1...60) {
            let life = RandomMembership(seed: seed)
            life.run(steps: 800)
            guard life.breaches.isEmpty else {
                Issue.record("\(life.breaches.prefix(5).joined(separator: "\n"))\n\(GroupSeeds.repeatIt(seed, "MembershipLifeTests"))")
                return
            }
        }
    }

    @Test(arguments: [
        Mutant.skipGenerationFence, .sessionNotRebuilt, .memberDedupedByClientID, .lateJoinerOrphaned, .leaveUnlogged, .staticNotFenced,
    ])
    func aFaultIsFound(_ mutant: Mutant) {
        let caught = (1...UInt64(40)).contains { seed in
            let life = RandomMembership(seed: seed, mutant: mutant)
            // A fault may leave the images apart, which is not what is asked here.
            life.coordinator.comparesImages = false
            life.run(steps: 800)
            return !life.breaches.isEmpty
        }
        #expect(caught)
    }
}
