import NIOCore
import Testing

@testable import SeaweedMQ

@Suite struct AcknowledgementTests {
    @Test(arguments: [0, 1, 127, 128, 1 << 40, Int64.max, -1])
    func anAcknowledgementHasItsOffset(offset: Int64) throws {
        var response = MQPublishResponse()
        response.assignedOffset = offset
        let time: [UInt8] = [0x08, 0x80, 0x80, 0xA8, 0xB1, 0xE3, 0x9F, 0xE7, 0xCB, 0x17]
        let fields: [UInt8] = try response.serializedBytes()
        #expect(MQPublishResponse(acknowledgement: ByteBuffer(bytes: time + fields)) == response)
    }

    @Test func randomBytesAreDecodedAsSwiftProtobufDoesOrLeftToIt() throws {
        let alphabet: [UInt8] = [0x00, 0x01, 0x08, 0x12, 0x18, 0x20, 0x28, 0x28, 0x7F, 0x80, 0xFF]
        var dice = Dice(1)
        var decoded = 0
        for _ in 0..<5000 {
            let count = Int.random(in: 1...8, using: &dice)
            let bytes: [UInt8] = (0..<count).compactMap { _ in alphabet.randomElement(using: &dice) }
            guard let response = MQPublishResponse(acknowledgement: ByteBuffer(bytes: bytes)) else { continue }
            let expected = try MQPublishResponse(answer: ByteBuffer(bytes: bytes))
            #expect(response.assignedOffset == expected.assignedOffset, "\(bytes)")
            #expect(expected.error.isEmpty && expected.errorCode == 0 && !expected.shouldClose, "\(bytes)")
            decoded += 1
        }
        #expect(decoded > 50)
    }
}
