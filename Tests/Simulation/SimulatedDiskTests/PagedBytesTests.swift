import Environment
import TestTraits
import Testing

@testable import SimulatedDisk

@Suite struct PagedBytesTests {
    @Test func aCopyOfBytesIsItsOwn() {
        var bytes = PagedBytes()
        bytes.write([1, 2, 3], at: 100_000)
        let copy = bytes
        bytes.write([9], at: 100_001)
        bytes.resize(to: 100_002)
        #expect((copy.count, copy[100_000], copy[100_001], copy[100_002], copy[50_000]) == (100_003, 1, 2, 3, 0))
        #expect((bytes.count, bytes[100_000], bytes[100_001]) == (100_002, 1, 9))
    }

    /// Against a plain array.
    @Test(.slow, arguments: 1...20 as ClosedRange<UInt64>)
    func pagesReadAsOneArray(seed: UInt64) {
        var random = SeededRandom(seed: seed)
        var bytes = PagedBytes()
        var model: [UInt8] = []
        for _ in 0..<200 {
            if random.chance(0.2) {
                let size = Int.random(in: 0...70_000, using: &random)
                bytes.resize(to: size)
                if size < model.count { model.removeLast(model.count - size) }
                model += [UInt8](repeating: 0, count: size - model.count)
            } else {
                let offset = Int.random(in: 0...60_000, using: &random)
                let piece = (0..<Int.random(in: 0...40_000, using: &random)).map { _ in UInt8.random(in: 0...255, using: &random) }
                bytes.write(piece, at: offset)
                if !piece.isEmpty {
                    model += [UInt8](repeating: 0, count: max(0, offset + piece.count - model.count))
                    model.replaceSubrange(offset..<offset + piece.count, with: piece)
                }
            }
            #expect(bytes.count == model.count)
            guard !model.isEmpty else { continue }
            let from = Int.random(in: 0..<model.count, using: &random)
            let to = Int.random(in: from..<model.count, using: &random)
            let read = [UInt8](unsafeUninitializedCapacity: to - from) { target, count in
                bytes.copy(from: from, into: UnsafeMutableRawBufferPointer(rebasing: UnsafeMutableRawBufferPointer(target)[..<(to - from)]))
                count = to - from
            }
            #expect(read == Array(model[from..<to]))
        }
    }
}
