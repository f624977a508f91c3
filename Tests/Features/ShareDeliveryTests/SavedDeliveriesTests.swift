import KafkaProtocol
import NIOCore
import Testing

@testable import ShareDelivery

@Suite struct SavedDeliveriesTests {
    private static let waiting = RecordStatus(due: 5000, deliveryCount: 2)

    /// Offsets 1 and 5 have failed, 3 and 8 wait for a retry, and the others below 10 are finished.
    private func original() throws -> DeliveryState {
        var changes = [RecordChange(offsets: 0..<10, status: RecordStatus(phase: .finished))]
        for offset: Int64 in [1, 5] { changes.append(RecordChange(offsets: offset..<offset + 1, status: RecordStatus(phase: .failed))) }
        for offset: Int64 in [3, 8] { changes.append(RecordChange(offsets: offset..<offset + 1, status: Self.waiting)) }
        var state = DeliveryState(epoch: 1, end: 0)
        state.apply(.change(changes))
        try #require(state.startOffset == 3)
        return state
    }

    private func restore(_ state: DeliveryState, rangesMax: Int = .max, in log: Range<Int64> = 0..<20) throws -> DeliveryState {
        var restored = DeliveryState(epoch: 1, end: state.startOffset)
        let action = try #require(SavedDeliveries.action(restoring: SavedDeliveries.encode(state, rangesMax: rangesMax), in: log))
        restored.apply(action)
        return restored
    }

    @Test func theRestoredStateEqualsTheOriginal() throws {
        let state = try original()
        #expect(try restore(state) == state)
    }

    @Test(arguments: 1...3) func aLimitNeverFinishesAnUnfinishedRecord(rangesMax: Int) throws {
        let restored = try restore(original(), rangesMax: rangesMax)
        let unfinished = (0..<Int64(11)).filter { restored.status(at: $0) != nil }
        #expect(unfinished == (rangesMax == 1 ? [3, 8, 9, 10] : [3, 8, 10]))
    }

    @Test func offsetsThatTheLogLacksStayAvailable() throws {
        #expect(try restore(original(), in: 0..<5).end == 5)
    }

    @Test func aRecordWithoutItsDeadLetterIsDeliveredAgain() throws {
        var state = try original()
        state.apply(.change([RecordChange(offsets: 8..<9, status: RecordStatus(deliveryCount: 5, phase: .exhausted))]))
        let restored = try restore(state)
        #expect(restored.status(at: 8) == RecordStatus(deliveryCount: 5, phase: .abandoned))
        #expect(restored.archivingCount == 0)
    }

    @Test func aStartOffsetNeedsNoBytesAndOtherCommandsAreRejected() {
        #expect(SavedDeliveries.encode(DeliveryState(epoch: 1, end: 7), rangesMax: .max).readableBytes == 0)
        let deletion = DeliveryCommand(group: Name(""), epoch: 0, action: .delete).encoded
        for bytes in [deletion, ByteBuffer(string: "x")] { #expect(SavedDeliveries.action(restoring: bytes, in: 0..<5) == nil) }
    }
}
