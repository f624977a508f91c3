extension ProducerCommand {
    /// Below `FeatureLevel.evictionByOffset`, nodes can only expire producers by timestamp. All with the same timestamp go together.
    /// - Parameter idle: must not be empty.
    static func evictingByTimestamp(oldestEighthOf idle: [ProducerState]) -> ProducerCommand {
        let newest = idle.map(\.lastTimestamp).sorted()[idle.count / 8]
        return .expireProducers(before: min(newest, .max - 1) + 1)
    }
}
