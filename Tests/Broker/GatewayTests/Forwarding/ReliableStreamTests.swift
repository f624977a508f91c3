import Environment
import NIOCore
import Replication
import Testing

@testable import Gateway

@Suite struct ReliableStreamTests {
    private func message(_ number: Int, bytes: Int = 100) -> ForwardingMessage {
        .data(channel: UInt64(number), ByteBuffer(repeating: 0, count: bytes))
    }

    private func numbers(_ messages: [ForwardingMessage]) -> [Int] {
        messages.compactMap { if case .data(let channel, _) = $0 { Int(channel) } else { nil } }
    }

    @Test(arguments: 1...20 as ClosedRange<UInt64>)
    func messagesArriveOnceAndInOrderOverALossyNetwork(seed: UInt64) {
        var random = SeededRandom(seed: seed)
        var ends = [ReliableStream(windowBytes: 1000), ReliableStream(windowBytes: 1000)]
        var inTransit: [(to: Int, segment: ReliableStream.Segment)] = []
        var received: [[Int]] = [[], []]
        for step in 0..<1000 {
            for end in 0..<2 {
                if step < 100 { ends[end].send(message(step, bytes: Int.random(in: 0...1500, using: &random))) }
                if step.isMultiple(of: 3) { ends[end].tick() }
                for segment in ends[end].takeSegments() where !random.chance(0.2) {
                    inTransit += Array(repeating: (1 - end, segment), count: random.chance(0.2) ? 2 : 1)
                }
            }
            inTransit.shuffle(using: &random)
            while !inTransit.isEmpty, random.chance(0.8) {
                let (to, segment) = inTransit.removeLast()
                received[to] += numbers(ends[to].receive(segment))
            }
        }
        #expect(received == [Array(0..<100), Array(0..<100)])
        #expect(ends.map(\.bytesQueued) == [0, 0])
    }

    @Test func aSlowNetworkGetsOneWindowAndNoMessageTwice() {
        var (sender, receiver) = (ReliableStream(windowBytes: 1000), ReliableStream(windowBytes: 1000))
        for number in 0..<50 { sender.send(message(number)) }
        var inTransit: [ReliableStream.Segment] = []
        for _ in 0..<20 {
            sender.tick()
            inTransit += sender.takeSegments()
        }
        #expect(numbers(inTransit.flatMap(\.messages)) == Array(0..<9))
        for segment in inTransit { _ = receiver.receive(segment) }
        for segment in receiver.takeSegments() { _ = sender.receive(segment) }
        #expect(numbers(sender.takeSegments().flatMap(\.messages)) == Array(9..<18))
    }
}
