import Authorization
import Environment
import NIOCore
import NIOEmbedded
import Testing

@testable import ClientListeners

struct ProxyHeaderTests {
    private static let signature = Array("\r\n\r\n\0\r\nQUIT\n".utf8)
    /// From 192.0.2.7:4321 to 127.0.0.1:9092.
    private static let addresses: [UInt8] = [192, 0, 2, 7, 127, 0, 0, 1, 0x10, 0xE1, 0x23, 0x84]
    /// What HAProxy 2.6 sent with `proxy-v2-options crc32c,unique-id`.
    private static let withChecksum: [UInt8] =
        signature + [
            0x21, 0x11, 0x00, 0x18, 0x7F, 0x00, 0x00, 0x01, 0x7F, 0x00, 0x00, 0x01, 0x8B, 0xCE, 0x9A, 0xF9, 0x03, 0x00, 0x04, 0x33, 0x56,
            0x85, 0xAB, 0x05, 0x00, 0x02, 0x69, 0x64,
        ]

    private static func binary(command: UInt8 = 0x21, transport: UInt8 = 0x11, _ rest: [UInt8] = addresses) -> [UInt8] {
        signature + [command, transport, UInt8(rest.count >> 8), UInt8(rest.count & 0xFF)] + rest
    }

    private static let valid: [(bytes: [UInt8], client: String?)] = {
        let longest = String(repeating: "ffff:", count: 7) + "ffff"
        let version6: [UInt8] = [0x20, 0x01, 0x0D, 0xB8] + [UInt8](repeating: 0, count: 11) + [7]
        let texts: [(String, String?)] = [
            ("PROXY TCP4 192.0.2.7 127.0.0.1 4321 9092\r\n", "192.0.2.7 4321"),
            ("PROXY TCP6 2001:DB8::7 ::1 0 65535\r\n", "2001:db8::7 0"),
            ("PROXY TCP6 ::ffff:192.0.2.7 ::1 1 2\r\n", "192.0.2.7 1"),
            ("PROXY UNKNOWN\r\n", nil),
            ("PROXY UNKNOWN \(longest) \(longest) 65535 65535\r\n", nil),
        ]
        var all: [(bytes: [UInt8], client: String?)] = texts.map { (Array($0.0.utf8), $0.1) }
        all.append((binary(), "192.0.2.7 4321"))
        all.append((binary(addresses + [0x04, 0, 0, 0xE0, 0, 2, 1, 2]), "192.0.2.7 4321"))
        all.append((binary(transport: 0x21, version6 + version6 + [0, 1, 0, 2]), "2001:db8::7 1"))
        all.append((binary(command: 0x20, transport: 0, []), nil))
        all.append((binary(command: 0x20, transport: 0xFF, [1, 2, 3]), nil))
        all.append((binary(transport: 0x00, [1]), nil))
        all.append((binary(transport: 0x12), nil))
        all.append((binary(transport: 0x31, [UInt8](repeating: 0, count: 216)), nil))
        all.append((withChecksum, "127.0.0.1 35790"))
        return all
    }()

    private func read(_ bytes: [UInt8]) throws(ProxyHeader.Problem) -> ProxyHeader? {
        // The header need not be at the start of its buffer.
        var buffer = ByteBuffer(bytes: [0xAA] + bytes)
        buffer.moveReaderIndex(forwardBy: 1)
        return try ProxyHeader.read(buffer, bytesMax: 512)
    }

    @Test func aHeaderIsReadOnlyWhenItIsCompleteAndTakesNoneOfTheClientsBytes() throws {
        for (bytes, client) in Self.valid {
            for count in 0..<bytes.count { #expect(try read(Array(bytes[..<count])) == nil) }
            let header = try #require(try read(bytes + [0, 0, 0, 9, 0x0D, 0x0A]))
            #expect(header.length == bytes.count)
            #expect(header.client.map { "\($0.address) \($0.port)" } == client)
        }
    }

    /// Not test arguments, which would be printed with their control characters.
    private static let malformedLines: [String] = [
        "PROXY TCP4 192.0.2.07 127.0.0.1 1 2\r\n", "PROXY TCP4 192.0.2.256 127.0.0.1 1 2\r\n", "PROXY TCP4 192.0.2.7\0x 127.0.0.1 1 2\r\n",
        "PROXY TCP4 ::1 ::1 1 2\r\n", "PROXY TCP6 192.0.2.7 127.0.0.1 1 2\r\n", "PROXY TCP4 192.0.2.7 host 1 2\r\n",
        "PROXY TCP4 192.0.2.7 127.0.0.1 01 2\r\n", "PROXY TCP4 192.0.2.7 127.0.0.1 +1 2\r\n", "PROXY TCP4 192.0.2.7 127.0.0.1 1 65536\r\n",
        "PROXY TCP4  192.0.2.7 127.0.0.1 1 2\r\n", "PROXY TCP4 192.0.2.7 127.0.0.1 1 2 \r\n", "PROXY TCP4 192.0.2.7 127.0.0.1 1 2\n\r\n",
        "PROXY UDP4 192.0.2.7 127.0.0.1 1 2\r\n", "PROXY \r\n", "PROXY\r\n", "proxy UNKNOWN\r\n", "\0\0\0\u{0A}", "\r\n\r\nGET",
        "PROXY UNKNOWN \(String(repeating: "x", count: 92))\r\n",
    ]

    @Test func aMalformedLineIsRejected() {
        for line in Self.malformedLines {
            #expect(throws: ProxyHeader.Problem.self, "\(line.debugDescription)") { try read(Array(line.utf8)) }
        }
    }

    @Test func aMalformedBinaryHeaderIsRejected() {
        var damaged = Self.withChecksum
        damaged[16] ^= 1
        let malformed: [[UInt8]] = [
            Self.binary(command: 0x11), Self.binary(command: 0x22), Self.binary(transport: 0x41), Self.binary(transport: 0x13),
            Self.binary(Array(Self.addresses.dropLast())), Self.binary(transport: 0x21), Self.binary(Self.addresses + [0x04, 0]),
            Self.binary(Self.addresses + [0x04, 0, 2, 1]), Self.binary(Self.addresses + [0x03, 0, 1, 0]), damaged,
            // Rejected before the bytes arrive.
            Self.signature + [0x21, 0x11, 0x02, 0x00],
        ]
        for bytes in malformed { #expect(throws: ProxyHeader.Problem.self, "\(bytes)") { try read(bytes) } }
    }

    @Test func noMutationCrashesTheReaderOrDependsOnLaterBytes() throws {
        var random = SeededRandom(seed: 1)
        var (accepted, rejected) = (0, 0)
        for round in 0..<5000 {
            var bytes = Self.valid[round % Self.valid.count].bytes
            for _ in 0...Int.random(in: 0..<3, using: &random) {
                let place = Int.random(in: 0..<bytes.count, using: &random)
                switch Int.random(in: 0..<3, using: &random) {
                case 0: bytes[place] = UInt8.random(in: 0...255, using: &random)
                case 1: bytes.insert(bytes[Int.random(in: 0..<bytes.count, using: &random)], at: place)
                default: bytes.remove(at: place)
                }
            }
            let header: ProxyHeader?
            do { header = try read(bytes) } catch {
                rejected += 1
                continue
            }
            guard let header else { continue }
            accepted += 1
            #expect(try read(Array(bytes.prefix(header.length))) == header, "\(bytes)")
        }
        #expect(accepted > 100 && rejected > 100)
    }

    @Test func bytesThatArriveInAnyTwoPiecesReachTheNextHandlerWithoutTheHeader() throws {
        let bytes = Self.binary() + [1, 2, 3]
        for split in 1..<bytes.count {
            let channel = EmbeddedChannel()
            var clients: [UInt16?] = []
            let reader = ProxyHeaderReader(limits: ConnectionLimits(), serve: { clients.append($0?.port) }, failed: { Issue.record($0) })
            try channel.pipeline.syncOperations.addHandler(reader)
            for piece in [bytes[..<split], bytes[split...]] { try channel.writeInbound(ByteBuffer(bytes: piece)) }
            channel.embeddedEventLoop.advanceTime(by: .minutes(1))
            var passed: [UInt8] = []
            while let piece = try channel.readInbound(as: ByteBuffer.self) { passed += piece.readableBytesView }
            #expect(passed == [1, 2, 3] && clients == [4321])
            // This throws if the timer has closed the channel.
            _ = try channel.finish()
        }
    }
}
