import Environment
import Replication
import TestTraits
import Testing

@testable import Platform

@Suite struct PairingTests {
    /// Whatever breaks and in whatever order news arrives: in the end one connection a lane is left, the same for both, and nobody dials
    /// any more.
    @Test(.slow, arguments: [[true, true], [true, false], [false, true]], 0..<300 as Range<UInt64>)
    func twoNodesAgreeOnTheirConnections(reaches: [Bool], seed: UInt64) {
        var world = PairingWorld(seed: seed, reaches: reaches)
        for step in 0..<600 {
            _ = world.step()
            if step % 40 == 39 { world.disturb() }
        }
        var steps = 0
        // A node that cannot reach the other may go on trying until the other has come.
        while steps < 5000, world.step() { steps += 1 }
        #expect(steps < 5000, "they come to rest; seed \(seed)")
        #expect(world.mostOpen == 1, "seed \(seed)")
        for lane in PeerFrame.Lane.allCases {
            #expect(world.open(0, lane).count == 1, "\(lane), seed \(seed)")
            #expect(world.open(0, lane) == world.open(1, lane), "\(lane), seed \(seed)")
        }
        #expect(world.isJoined == [true, true], "seed \(seed)")
        #expect(world.waitsInVain == 0, "no connection is kept that nobody uses; seed \(seed)")
    }

    /// Both may dial at the same moment: nobody hears of an end, and nothing is tried twice.
    @Test(arguments: [[true, true], [true, false], [false, true]], 0..<300 as Range<UInt64>)
    func aBeginningWithoutTroubleIsSmooth(reaches: [Bool], seed: UInt64) {
        var world = PairingWorld(seed: seed, reaches: reaches)
        while world.step() {}
        #expect(world.isJoined == [true, true] && world.partings == 0 && world.waitsInVain == 0, "seed \(seed)")
        if reaches == [true, true] { #expect(world.pauseCount == 0, "seed \(seed)") }
    }

    @Test func aBulkConnectionOfAPreviousIncarnationIsNotUsed() {
        var pairing = Pairing(choosesHere: true, limits: PeerLimits(), random: SeededRandom(seed: 1))
        pairing.greeted(1, .control, link: 7, isDialled: false, at: .origin)
        pairing.greeted(2, .bulk, link: 6, isDialled: false, at: .origin)
        #expect(pairing.takeActions() == [.open(1, .control), .close(2)])
        pairing.greeted(3, .bulk, link: 7, isDialled: false, at: .origin)
        #expect(pairing.takeActions() == [.open(3, .bulk), .joined])
    }
}
