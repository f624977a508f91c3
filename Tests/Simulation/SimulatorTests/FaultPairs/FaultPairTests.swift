import Environment
import Foundation
import TestTraits
import Testing

@testable import Simulator

/// Faults in pairs. See ``FaultPair`` for the law.
///
/// `MARTLET_FAULT_PAIRS=all` runs all 64 ordered pairs with seeds 1 to 20. A list such as `stall-powerLoss,pause-kill` runs those pairs,
/// and `MARTLET_SEEDS=A..B` chooses other seeds.
@Suite(.slow) struct FaultPairTests {
    private static let chosen = ProcessInfo.processInfo.environment["MARTLET_FAULT_PAIRS"]

    static var pairs: [String] {
        guard let chosen else {
            return ["stall-pause", "powerLoss-stall", "pause-powerLoss", "brokenLink-kill", "drain-slowDisk", "restart-drain"]
        }
        guard chosen == "all" else { return chosen.split(separator: ",").map { String($0) } }
        return FaultPair.Fault.allCases.flatMap { first in FaultPair.Fault.allCases.map { "\(first)-\($0)" } }
    }

    private static var seeds: [UInt64] {
        guard chosen != nil else { return [1] }
        return ProcessInfo.processInfo.environment["MARTLET_SEEDS"] == nil ? Array(1...20) : SimulationTests.seeds
    }

    @Test(arguments: pairs) func groupsCommitSoonAfterTheSecondFault(pair: String) throws {
        let faults = pair.split(separator: "-").compactMap { FaultPair.Fault(rawValue: String($0)) }
        try #require(faults.count == 2, "name two of \(FaultPair.Fault.allCases)")
        var longest = Duration.zero
        for seed in Self.seeds {
            let command = "MARTLET_FAULT_PAIRS=\(pair) MARTLET_SEEDS=\(seed) scripts/test-module Simulator --filter FaultPairTests"
            #expect(throws: Never.self, "\(command)") {
                let (pause, violation) = try FaultPair.run(faults[0], faults[1], seed: seed)
                longest = max(longest, pause)
                if let violation { Issue.record("\(violation)\n\(command)") }
            }
        }
        if Self.chosen != nil { print("\(pair): the longest pause was \(longest.milliseconds) ms") }
    }

    /// The stall makes the nodes as patient as they get. After a power loss their sockets time out first, and during a pause they do not.
    @Test(arguments: [FaultPair.Fault.powerLoss, .pause]) func aSilentNodeAfterAStallStrandsNoConsumer(fault: FaultPair.Fault) throws {
        let pair = try FaultPair(nodes: 3, seed: 1)
        try pair.strike(.stall, on: 1, length: .milliseconds(600))
        try pair.run(for: .milliseconds(1100))
        try pair.strike(fault, on: 3, length: .seconds(9))
        let (pause, violation) = try pair.observe()
        #expect(violation == nil)
        let wait = fault == .pause ? PeerTiming.silenceMax + PeerTiming.patienceMax : PeerTiming.receiptMax
        #expect(pause >= wait && pause < wait + .seconds(1), "that timer ends the wait")
    }
}
