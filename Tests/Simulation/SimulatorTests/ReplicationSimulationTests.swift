import Environment
import Foundation
import TestTraits
import Testing

@testable import Simulator

/// ``ReplicationWorkload`` with few other clients, so that many seeds are cheap.
@Suite(.slow) struct ReplicationSimulationTests {
    /// Seeds 1 to 24, or `MARTLET_SEEDS=A..B`.
    @Test func theReplicationSettingsHoldThroughFaults() {
        let isChosen = ProcessInfo.processInfo.environment["MARTLET_SEEDS"] != nil
        let reached = Set((isChosen ? SimulationTests.seeds : Array(1...24)).flatMap { check(seed: $0) })
        #expect(reached.isSuperset(of: isChosen ? [] : [.acknowledgedByLoneVoter, .leftOutReplicaReturned, .acknowledgedAboveMajority]))
    }

    /// Even seeds have all kinds of faults. Odd ones have two kinds, and 512 seeds in a row have every pair.
    private static func adjust(_ profile: inout Profile, seed: UInt64) {
        profile.resize(to: seed % 5 == 0 ? 4 : 3)
        profile.producers = 1
        profile.consumers = 0
        profile.wireClients = 0
        profile.partitions = 1
        profile.producePause = .milliseconds(500)
        profile.traffic = .none
        profile.traffic.groups = GroupTraffic(groups: 0, committers: 0, keepers: 0, admins: 0)
        profile.edgeCases = []
        profile.hasBitRot = false
        profile.limits.groups.shards = 1
        profile.startsRecent = seed % 7 != 0
        profile.duration = .seconds(15)
        let kinds = NodeFault.allCases
        let pair = Int(seed / 2 % UInt64(kinds.count * kinds.count))
        profile.misfortunes = seed.isMultiple(of: 2) ? kinds : [kinds[pair % kinds.count], kinds[pair / kinds.count]]
        if seed.isMultiple(of: 6) { HistoryFaults.adjust(&profile) }
        ReplicationWorkload.adjust(&profile)
    }

    private func check(seed: UInt64) -> Set<Coverage> {
        let trace = ProcessInfo.processInfo.environment["MARTLET_TRACE"] == nil ? Trace() : Trace { print($0) }
        let world = SimulatedWorld(seed: seed, trace: trace) { Self.adjust(&$0, seed: seed) }
        defer { world.end() }
        do throws(SimulationFailure) {
            try world.live()
        } catch {
            Issue.record(
                "\(error)\nMARTLET_TRACE=1 MARTLET_SEEDS=\(seed) scripts/test-module Simulator --filter ReplicationSimulationTests")
        }
        return Set(world.coverage.keys)
    }
}
