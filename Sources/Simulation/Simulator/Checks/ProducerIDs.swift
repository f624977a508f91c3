/// Checks that no producer id is allocated twice.
struct ProducerIDs {
    private var given: Set<Int64> = []

    /// Records the id from an InitProducerId response.
    mutating func gave(_ id: Int64) throws(SimulationFailure) {
        guard id >= 0, given.insert(id).inserted else { throw SimulationFailure(.safety, "the producer id \(id) is given out twice") }
    }
}
