package import Gateway
package import KafkaProtocol
package import NIOCore

/// A socket whose peer takes only what the test lets it.
package final class ScriptedOutput: ConnectionOutput {
    package weak var connection: Connection?
    package var timeSinceLastSend = Duration.zero
    /// What the peer has.
    package private(set) var sent = ByteBuffer()
    package private(set) var unsent = ByteBuffer()
    package private(set) var unsentMax = 0
    package private(set) var flushes = 0
    package private(set) var writes = 0
    package private(set) var isReading = true
    package private(set) var readingChanges = 0
    package private(set) var closes: [Bool] = []
    /// Bytes that the peer still takes; nil for all.
    package var window: Int?
    private var flushed = 0
    private var isWritable = true
    private let highWatermark: Int

    package init(highWatermark: Int) { self.highWatermark = highWatermark }

    package func write(_ piece: WirePiece) {
        precondition(closes.isEmpty, "nothing is written after the end")
        writes += 1
        switch piece {
        case .bytes(let bytes): unsent.writeImmutableBuffer(bytes)
        case .file(let region): unsent.writeRepeatingByte(0xF1, count: region.count)
        }
        unsentMax = max(unsentMax, unsent.readableBytes)
        reportWritability()
    }

    package func flush() {
        flushes += 1
        flushed = unsent.readableBytes
        drain()
    }

    package func setReading(_ reading: Bool) {
        precondition(isReading != reading, "told only of changes")
        isReading = reading
        readingChanges += 1
    }

    package func close(afterSending: Bool) { closes.append(afterSending) }

    /// Takes one whole answer, without its length, from what the peer has; nil if there is none.
    package func takeFrame() -> ByteBuffer? {
        guard let length = sent.getInteger(at: sent.readerIndex, as: Int32.self), sent.readableBytes >= 4 + Int(length) else { return nil }
        sent.moveReaderIndex(forwardBy: 4)
        return sent.readSlice(length: Int(length))
    }

    /// Lets the peer take `bytes` more.
    package func take(_ bytes: Int) {
        window = (window ?? 0) + bytes
        drain()
    }

    private func drain() {
        let count = min(flushed, window ?? flushed)
        guard count > 0, let slice = unsent.readSlice(length: count) else { return }
        sent.writeImmutableBuffer(slice)
        flushed -= count
        if let window { self.window = window - count }
        reportWritability()
    }

    private func reportWritability() {
        let level = unsent.readableBytes
        if isWritable, level > highWatermark {
            isWritable = false
            connection?.writabilityChanged(false)
        } else if !isWritable, level < max(1, highWatermark / 2) {
            isWritable = true
            connection?.writabilityChanged(true)
        }
    }
}
