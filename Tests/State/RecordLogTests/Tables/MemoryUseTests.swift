import NIOCore
import Testing

@testable import RecordLog

struct MemoryUseTests {
    @Test func compactionStaysWithinItsBytesForEachKey() {
        let countMax = 30_000
        var keys = KeyOffsets(bytesMax: countMax * KeyOffsets.bytesPerKey)
        func note(_ key: Int, at offset: Int) -> Bool { withUnsafeBytes(of: key) { keys.note($0, at: Int64(offset)) } }
        for key in 0..<countMax {
            #expect(note(key, at: key))
            if key >= 2000, key % 100 == 0 { #expect(keys.byteCount <= key * KeyOffsets.bytesPerKey) }
        }
        #expect(!note(countMax, at: countMax) && note(0, at: countMax), "a full table accepts only known keys")
        for key in 1..<countMax { #expect(withUnsafeBytes(of: key) { keys.newest($0) } == Int64(key)) }
        #expect(withUnsafeBytes(of: 0) { keys.newest($0) } == Int64(countMax))
    }

    @Test(arguments: [100, 1100, 17_000]) func theTailCacheCountsTheBuffersThatItKeeps(size: Int) {
        var tail = TailCache()
        for offset: Int64 in 0..<500 {
            tail.append(TailPiece(segment: 0, baseOffset: offset, endOffset: offset + 1, bytes: ByteBuffer(repeating: 0, count: size)))
            tail.trim(to: 100_000)
        }
        let read = tail.startOffset.flatMap { tail.read(from: $0, upTo: .max, maxBytes: .max, minOneBatch: true) }
        guard case .memory(let buffers)? = read?.body else {
            Issue.record("the cache must keep the newest batches")
            return
        }
        #expect(buffers.map(\.storageCapacity).reduce(0, +) == tail.byteCount && tail.byteCount <= 100_000)
        tail.removeBelow(500)
        #expect(tail.byteCount == 0)
    }
}
