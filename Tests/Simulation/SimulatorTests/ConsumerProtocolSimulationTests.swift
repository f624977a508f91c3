import Environment
import Foundation
import TestTraits
import Testing

@testable import Simulator

/// Groups of the consumer protocol (KIP-848) with few other clients, so that many seeds are cheap.
@Suite(.slow) struct ConsumerProtocolSimulationTests {
    static let marks: Set<Coverage> = [
        .partitionHandedOver, .heldHeartbeatAssigned, .assignmentResponseLost, .memberOutlivedCoordinator, .stalledMemberRemoved,
        .staticMemberReturned, .matchedTopicAssigned, .staleEpochRejected, .groupUpgraded, .groupDowngraded,
    ]

    private func run(
        seed: UInt64, adjust: (inout Profile) -> Void
    ) -> (failure: SimulationFailure?, reached: Set<Coverage>) {
        var trace = Trace()
        if ProcessInfo.processInfo.environment["MARTLET_TRACE"] != nil { trace = Trace { print($0) } }
        let world = SimulatedWorld(seed: seed, trace: trace, adjust: adjust)
        defer { world.end() }
        do throws(SimulationFailure) {
            try world.live()
            return (nil, Set(world.coverage.keys))
        } catch {
            return (error, [])
        }
    }

    /// Seeds 1 to 24, or `MARTLET_SEEDS=A..B`.
    @Test func membersKeepSingleOwnershipThroughFaults() {
        let isChosen = ProcessInfo.processInfo.environment["MARTLET_SEEDS"] != nil
        let reached = (isChosen ? SimulationTests.seeds : Array(1...24)).flatMap { check(seed: $0) }
        if !isChosen { #expect(Self.marks.subtracting(reached).isEmpty) }
    }

    private func check(seed: UInt64) -> Set<Coverage> {
        let (failure, reached) = run(seed: seed) { profile in
            profile.resize(to: 3)
            (profile.producers, profile.consumers, profile.wireClients, profile.producePause) = (1, 0, 0, .milliseconds(500))
            (profile.traffic, profile.edgeCases, profile.hasBitRot) = (.none, [], false)
            SickDisks.adjust(&profile, isOn: false)
            profile.limits.groups.shards = 2
            profile.traffic.moreTopics = [2]
            profile.traffic.groups = GroupTraffic(groups: 0, committers: 0, keepers: 0, admins: 0)
            profile.traffic.groups.consumerGroups = ProtocolMix.all(forSeed: seed * 8)
        }
        #expect(failure == nil, "MARTLET_TRACE=1 MARTLET_SEEDS=\(seed) scripts/test-module Simulator --filter ThroughFaults")
        return reached
    }
}
