import Environment
import NIOCore
import TestTraits
import Testing

@testable import Storage

struct ProducerTableTests {
    private func encoded(_ table: ProducerTable) -> ByteBuffer {
        var buffer = ByteBuffer()
        table.encode(into: &buffer, at: .checkpointPages, with: ArrivalTimes())
        return buffer
    }

    @Test(.slow, arguments: 1...3 as ClosedRange<UInt64>) func replicasAgreeHoweverFarTheyHaveSwept(seed: UInt64) {
        var random = SeededRandom(seed: seed)
        var (swept, lazy, saved) = (ProducerTable(), ProducerTable(), ProducerTable())
        var unsweptWrites = 0
        for offset: Int64 in 0..<6000 {
            let id = Int64.random(in: 0..<3000, using: &random)
            let timestamp = Int64.random(in: 0..<100, using: &random)
            let batch = ProducerState.Batch(
                firstSequence: 0, lastSequence: 0, firstOffset: offset, lastOffset: offset, timestamp: timestamp)
            swept.note(batch, producer: id, epoch: 0)
            lazy.note(batch, producer: id, epoch: 0)
            if offset % 97 == 0 {
                #expect(swept.beginTransaction(of: id, at: offset, number: 1) == lazy.beginTransaction(of: id, at: offset, number: 1))
            }
            if !lazy.isSwept { unsweptWrites += 1 }
            #expect(lazy[id] == swept[id])
            guard offset % 1000 == 999 else { continue }
            let command: ProducerCommand = random.chance(0.5) ? .expireProducers(before: 30) : .evictProducers(below: offset - 1500)
            swept.replay(command)
            lazy.replay(command)
            while !swept.isSwept { swept.sweep() }
            #expect(lazy == swept && encoded(lazy) == encoded(swept))

            var changes = ByteBuffer()
            lazy.encodeChanges(since: saved, into: &changes)
            let isApplied = saved.applyChanges(reading: &changes)
            #expect(isApplied && saved == swept)
        }
        #expect(unsweptWrites > 1000 && lazy.count > swept.count)
    }
}
