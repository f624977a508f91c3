import PeerProtocol
import Replication
import TestTraits
import Testing

@Suite struct PeerFrameTests {
    @Test(.slow, arguments: 0..<100 as Range<UInt64>) func partsSayTheSameInTheSameOrder(seed: UInt64) throws {
        var frames = RandomFrames(seed: seed)
        var whole = frames.frame()
        for _ in 0..<10 {
            let more = frames.frame()
            whole.messages += more.messages
            whole.snapshots += more.snapshots
            whole.notes += more.notes
        }
        let bytesMax = 1 + frames.pick(20_000)
        let parts = whole.parts(bytesMax: bytesMax)
        let joined = PeerFrame(
            whole.lane, messages: parts.flatMap(\.messages), snapshots: parts.flatMap(\.snapshots), notes: parts.flatMap(\.notes))
        #expect(Texts.text(joined) == Texts.text(whole))
        for part in parts {
            let items = part.messages.count + part.snapshots.count + part.notes.count
            #expect(part.lane == whole.lane)
            #expect(items == 1 || part.byteEstimate <= bytesMax + 16, "\(items) items")
        }
    }

    @Test(arguments: 0..<100 as Range<UInt64>) func theEstimateIsNearTheTruth(seed: UInt64) throws {
        var frames = RandomFrames(seed: seed)
        let frame = frames.frame()
        let bytes = try PeerMessage.frame(frame).bytes(version: 1).readableBytes
        // The estimate bounds memory, so it counts numbers at their full width. Configurations and their like are small and rare.
        #expect(frame.byteEstimate <= 2 * bytes + 400)
        #expect(bytes <= 2 * frame.byteEstimate + 400)
    }
}
