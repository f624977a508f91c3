import Environment
import KafkaProtocol
import NIOCore
import PeerProtocol
import Raft
import Replication
import TestTraits
import Testing

@Suite struct PeerMessageTests {
    static let version = PeerMessage.versions.upperBound

    private func version(for seed: UInt64) -> Int16 { PeerMessage.versions.lowerBound + Int16(seed % UInt64(PeerMessage.versions.count)) }

    @Test(.slow, arguments: 0..<400 as Range<UInt64>) func messagesRoundTrip(seed: UInt64) throws {
        var frames = RandomFrames(seed: seed)
        for _ in 0..<10 {
            let message = frames.message()
            let read = try PeerMessage(decoding: try message.bytes(version: version(for: seed)), version: version(for: seed))
            #expect(Texts.text(read) == Texts.text(message))
            guard case .frame(let frame) = message, case .frame(let again) = read else { continue }
            #expect(again.messages.map(\.message) == frame.messages.map(\.message))
        }
    }

    @Test(.slow, arguments: 0..<40 as Range<UInt64>) func everyTruncationIsAnError(seed: UInt64) throws {
        var frames = RandomFrames(seed: seed)
        let bytes = try frames.message().bytes(version: version(for: seed))
        for length in 0..<min(bytes.readableBytes, 2000) {
            let part = try #require(bytes.getSlice(at: bytes.readerIndex, length: length))
            #expect(throws: ProtocolError.self, "\(length) of \(bytes.readableBytes) bytes, seed \(seed)") {
                try PeerMessage(decoding: part, version: version(for: seed))
            }
        }
    }

    /// Whatever the bytes are: an error, or a message that is written and read the same.
    @Test(.slow, arguments: 0..<200 as Range<UInt64>) func mutatedBytesNeverTrap(seed: UInt64) throws {
        var frames = RandomFrames(seed: seed)
        var random = SeededRandom(seed: seed)
        for _ in 0..<40 {
            var bytes = Array(try frames.message().bytes(version: version(for: seed)).readableBytesView)
            for _ in 0..<Int.random(in: 1...3, using: &random) where !bytes.isEmpty {
                let at = Int.random(in: 0..<min(bytes.count, 300), using: &random)
                switch Int.random(in: 0..<4, using: &random) {
                case 0: bytes[at] = [0, 1, 0x7F, 0x80, 0xFF].randomElement(using: &random) ?? 0
                case 1: bytes[at] ^= 1 << UInt8.random(in: 0..<8, using: &random)
                case 2: bytes.remove(at: at)
                default: bytes.insert(UInt8(truncatingIfNeeded: random.next()), at: at)
                }
            }
            let message: PeerMessage
            do throws(ProtocolError) {
                message = try PeerMessage(decoding: ByteBuffer(bytes: bytes), version: version(for: seed))
            } catch {
                continue
            }
            let again = try PeerMessage(decoding: try message.bytes(), version: Self.version)
            #expect(Texts.text(again) == Texts.text(message), "seed \(seed)")
        }
    }

    @Test func aCountBeyondTheFrameTakesNoMemory() {
        // A frame of 2^31 - 2 messages, with none behind it.
        let bytes = ByteBuffer(bytes: [0, 0, 0xFF, 0xFF, 0xFF, 0xFF, 0x07])
        #expect(throws: ProtocolError.self) { try PeerMessage(decoding: bytes, version: Self.version) }
    }

    @Test func trailingBytesAreAnError() throws {
        var bytes = try PeerMessage.chosen.bytes()
        bytes.writeInteger(UInt8(0))
        #expect(throws: ProtocolError.trailingBytes(1)) { try PeerMessage(decoding: bytes, version: Self.version) }
    }

    @Test func payloadsAreNotCopied() throws {
        let payload = ByteBuffer(repeating: 7, count: 100_000)
        let entry = LogEntry(index: LogIndex(1), term: Term(1), kind: .normal, payload: payload)
        let append = Append(previous: .zero, commit: .zero, entries: [entry, entry])
        let voter = VoterID(node: NodeID(1), directory: 1)
        let message = PeerFrame.Message(
            group: .metadata, message: RaftMessage(from: voter, to: voter, term: Term(1), kind: .append(append)))
        var writer = WireWriter()
        let output = try PeerMessage.frame(PeerFrame(messages: [message])).encode(version: Self.version, with: &writer)
        let places = [payload].map(Self.place)
        let pieces = output.pieces.compactMap { if case .bytes(let bytes) = $0 { Self.place(bytes) } else { nil } }
        #expect(pieces.count(where: places.contains) == 2, "each payload leaves as it is")

        var frame = try #require(output.joined())
        frame.moveReaderIndex(forwardBy: 4)
        guard case .frame(let read) = try PeerMessage(decoding: frame, version: Self.version),
            case .append(let again) = read.messages[0].message.kind
        else { return #expect(Bool(false), "it was an append") }
        let memory = frame.withUnsafeReadableBytes { UInt(bitPattern: $0.baseAddress)..<UInt(bitPattern: $0.baseAddress) + UInt($0.count) }
        for entry in again.entries { #expect(memory.contains(Self.place(entry.payload)), "a payload is a slice of its frame") }
    }

    private static func place(_ bytes: ByteBuffer) -> UInt { bytes.withUnsafeReadableBytes { UInt(bitPattern: $0.baseAddress) } }
}
