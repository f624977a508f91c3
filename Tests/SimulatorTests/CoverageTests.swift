import Simulator
import Testing

/// A simulation whose clients do nothing, or whose faults never come, proves nothing.
@Suite struct CoverageTests {
    @Test func fortySeedsSeeEverythingHappen() throws {
        var seen: Set<Coverage> = []
        for seed in 1...40 as ClosedRange<UInt64> { seen.formUnion(try Simulation(seed: seed).run().coverage.keys) }
        // So rare that only many seeds see them: a disk that is full to the last byte while the journal writes, and a gap in a producer's sequence that no
        // refusal has made.
        let missing = Coverage.allCases.filter { ![.journalStoppedByFullDisk, .sequenceOutOfOrder].contains($0) && !seen.contains($0) }
        #expect(missing.isEmpty)
    }

    /// Seed 2: a replica's state was ahead of what it had applied, since the batches behind a term's first entry found no space.
    /// Seed 294: a group deleted for good came back empty at a start, until the metadata's log told its end again.
    /// Seed 72: a restore followed an object that was never logged, met a gap behind it, and gave up the first records.
    /// Seed 3016783: a node that stood still was never told that a client had hung up, and kept its memory for the rest of a request.
    /// Seed 3005382: the checker asked a follower for archived records that were deleted a moment ago.
    @Test(arguments: [UInt64(2), 294, 72, 3_016_783, 3_005_382])
    func whatOnceFailedHolds(seed: UInt64) throws { _ = try Simulation(seed: seed).run() }

    /// Seed 63: members that fetch more heads at a time than are kept took each other's away, for ever.
    /// Seed 609: a manifest whose records were deleted was given again and again.
    /// Seed 43: groups that needed one snapshot after the other kept a third from ever getting a place.
    @Test(arguments: [UInt64(63), 609, 43])
    func whoIsBehindCatchesUp(seed: UInt64) throws {
        var simulation = Simulation(seed: seed)
        simulation.nodes = 3
        _ = try simulation.run()
    }
}
