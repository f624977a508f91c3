import Environment
import Testing

@testable import Storage

@Suite struct RejectedFirstBatchesTests {
    private let soon = Instant.origin + .seconds(29)

    /// A producer's first three batches of ten are refused, in order.
    private func refused() -> RejectedFirstBatches {
        var refused = RejectedFirstBatches()
        for sequence: Int32 in [0, 10, 20] { refused.note(producer: 7, epoch: 0, sequence: sequence, at: .origin) }
        return refused
    }

    @Test func laterBatchesWaitForARejectedFirstBatch() {
        let refused = refused()
        #expect(refused.awaitsEarlier(producer: 7, epoch: 0, than: 10, at: soon))
        #expect(refused.awaitsEarlier(producer: 7, epoch: 0, than: 30, at: soon))
        #expect(!refused.awaitsEarlier(producer: 7, epoch: 0, than: 0, at: soon))
        #expect(!refused.awaitsEarlier(producer: 8, epoch: 0, than: 10, at: soon), "nothing of it was refused")
        #expect(!refused.awaitsEarlier(producer: 7, epoch: 1, than: 10, at: soon), "a new epoch begins anew")
    }

    @Test func nobodyWaitsForeverForABatchThatItsProducerGaveUp() {
        var refused = refused()
        // Being told to wait is no refusal of the beginning.
        refused.note(producer: 7, epoch: 0, sequence: 10, at: soon)
        #expect(!refused.awaitsEarlier(producer: 7, epoch: 0, than: 10, at: .origin + .seconds(30)))
        refused.forgetOld(at: .origin + .seconds(30))
        #expect(refused.isEmpty)
    }

    @Test func theNumberOfProducersRememberedIsBounded() {
        var refused = RejectedFirstBatches()
        let count = Int64(RejectedFirstBatches.countMax)
        for producer in 0...count { refused.note(producer: producer, epoch: 0, sequence: 0, at: .origin) }
        #expect(refused.awaitsEarlier(producer: count - 1, epoch: 0, than: 1, at: soon))
        #expect(!refused.awaitsEarlier(producer: count, epoch: 0, than: 1, at: soon))
        refused.note(producer: count, epoch: 0, sequence: 0, at: .origin + .seconds(30))
        #expect(refused.awaitsEarlier(producer: count, epoch: 0, than: 1, at: .origin + .seconds(31)), "the old ones made room")
    }
}
