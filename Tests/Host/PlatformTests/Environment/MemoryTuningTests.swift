import Glibc
import Platform
import TestTraits
import Testing

@Suite(.realTime) struct MemoryTuningTests {
    @Test func memoryThatAWorkerThreadHasFreedIsReturned() async {
        MemoryTuning.apply()
        let (lane, blockBytes) = (ThreadLane(name: "burst"), 100_000)
        let addresses: [UInt] = await withCheckedContinuation { done in
            lane.run {
                let blocks = (0..<200).map { _ in memset(malloc(blockBytes), 1, blockBytes) }
                let addresses = blocks.map { UInt(bitPattern: $0) }
                for block in blocks { free(block) }
                done.resume(returning: addresses)
            }
        }
        MemoryTuning.giveBack()
        // Other tests may have reused some of it.
        #expect(addresses.count { isResident($0 + UInt(blockBytes / 2)) } < 100)
        withExtendedLifetime(lane) {}
    }

    private func isResident(_ address: UInt) -> Bool {
        var state: UInt8 = 0
        let page = UnsafeMutableRawPointer(bitPattern: address - address % UInt(getpagesize()))
        return mincore(page, 1, &state) == 0 && state & 1 == 1
    }
}
