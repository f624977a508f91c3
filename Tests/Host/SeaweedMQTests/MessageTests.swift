import Environment
import NIOCore
import NIOHPACK
import Testing

@testable import SeaweedMQ

/// Chance from a seed: a failure says which.
struct Dice: RandomNumberGenerator {
    var state: UInt64
    init(_ seed: UInt64) { state = seed &* 0x9E37_79B9_7F4A_7C15 | 1 }
    mutating func next() -> UInt64 {
        state ^= state << 13
        state ^= state >> 7
        state ^= state << 17
        return state
    }
}

/// The bytes in parts of any size.
func pieces(_ buffer: ByteBuffer, _ dice: inout Dice) -> [ByteBuffer] {
    var (rest, parts) = (buffer, [ByteBuffer]())
    while rest.readableBytes > 0 {
        parts.append(rest.readSlice(length: min(rest.readableBytes, Int.random(in: 1...20, using: &dice)))!)
    }
    return parts
}

@Test(arguments: 1...50) func messagesAreTheSameWhereverTheirBytesAreCut(seed: UInt64) throws {
    var dice = Dice(seed)
    let messages = (0..<20).map { _ in
        ByteBuffer(repeating: UInt8.random(in: 0...255, using: &dice), count: Int.random(in: 0...40, using: &dice))
    }
    var line = ByteBuffer()
    for message in messages {
        line.writeMessageHead(length: message.readableBytes)
        line.writeImmutableBuffer(message)
    }
    var (reader, found) = (MessageReader(), [ByteBuffer]())
    for piece in pieces(line, &dice) {
        reader.append(piece)
        while let message = try reader.next() { found.append(message) }
    }
    #expect(found == messages)
    #expect(!reader.isInside)
}

@Test func noMemoryIsTakenForALengthThatIsTooLarge() {
    var reader = MessageReader()
    reader.append(ByteBuffer(bytes: [0, 255, 255, 255, 255]))
    #expect(throws: CallFailure("it announced an oversized message of 4294967295 bytes")) { try reader.next() }
    reader = MessageReader()
    reader.append(ByteBuffer(bytes: [1, 0, 0, 0, 0]))
    #expect(throws: CallFailure.self) { try reader.next() }
}

@Test func recordsAreWrittenAsProtobufReadsThem() throws {
    let contents: [ByteBuffer?] = [
        nil, ByteBuffer(), ByteBuffer(string: "a"), ByteBuffer(repeating: 7, count: 127), ByteBuffer(repeating: 8, count: 20_000),
    ]
    for (key, value, time) in contents.flatMap({ key in
        contents.flatMap { value in [Int64(1), 127, 128, 1_798_147_780_941_233_081].map { (key, value, $0) } }
    }) {
        var buffer = ByteBuffer()
        buffer.write(PublishedRecord(offset: 42, timestamp: 0, key: key, value: value), time: time)
        var reader = MessageReader()
        reader.append(buffer)
        let message = try #require(try reader.next())
        #expect(!reader.isInside)
        let record = try MQPublishRequest(serializedBytes: Array(buffer: message)).record
        // SeaweedMQ's readers leave out what has no key.
        #expect(Array(record.key) == (key.flatMap { $0.readableBytes > 0 ? Array(buffer: $0) : nil } ?? Array("42".utf8)))
        #expect(Array(record.value) == Array(buffer: value ?? ByteBuffer()))
        #expect(record.timeNs == time)
    }
}

@Test func failuresHaveReadableMessages() {
    func told(_ headers: HPACKHeaders) -> String? { CallFailure(ending: headers)?.description }
    #expect(told([":status": "200", "grpc-status": "0"]) == nil)
    #expect(told(["grpc-status": "2", "grpc-message": "topic a.b not found%3A caf%C3%A9"]) == "error: topic a.b not found: café")
    #expect(told(["grpc-status": "14"]) == "unavailable")
    #expect(told(["grpc-status": "99"]) == "status 99")
    #expect(told(["grpc-status": "2", "grpc-message": "one%0Atwo\u{1B}[31m"]) == "error: one two [31m")
    #expect(told([":status": "404"]) == "it responded with HTTP status 404: is this the address of a SeaweedMQ broker?")
    #expect(told([:]) == "it ended the call without a status")
}

@Test func addressesAreRead() {
    #expect(ServerAddress("mq.example:17777")?.description == "mq.example:17777")
    #expect(ServerAddress("[::1]:17777")?.description == "[::1]:17777")
    #expect(ServerAddress("10.0.0.1:17777.27777")?.port == 27777)
    for text in ["", "a", ":1", "a:0", "a:65536", "a:x", "a b:1", "http://a:1", "a:1.", "a\n:1"] {
        #expect(ServerAddress(text) == nil, "\(text)")
    }
}

@Test func aRowIsEncodedAsARecordValue() throws {
    var record = PublishedRecord(offset: 1, timestamp: 0, key: nil, value: ByteBuffer(string: "not sent"))
    record.fields = [
        PublishedField("a", .boolean(false)), PublishedField("b", .long(300)), PublishedField("c", .double(2)),
        PublishedField("d", .bytes(ByteBuffer())), PublishedField("e", .string("x")),
    ]
    var buffer = ByteBuffer()
    buffer.write(record, time: 1)
    var reader = MessageReader()
    reader.append(buffer)
    let message = try #require(try reader.next())
    let entries: [[UInt8]] = [
        [10, 7, 10, 1, 97, 18, 2, 8, 0],
        [10, 8, 10, 1, 98, 18, 3, 24, 172, 2],
        [10, 14, 10, 1, 99, 18, 9, 41, 0, 0, 0, 0, 0, 0, 0, 64],
        [10, 7, 10, 1, 100, 18, 2, 50, 0],
        [10, 8, 10, 1, 101, 18, 3, 58, 1, 120],
    ]
    #expect(Array(try MQPublishRequest(serializedBytes: Array(buffer: message)).record.value) == Array(entries.joined()))
}
