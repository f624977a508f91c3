/// The value of `archive.origin`: the topic of an earlier cluster from whose archived records a new topic is restored.
package struct ArchiveOrigin: Hashable, Sendable, CustomStringConvertible {
    /// The earlier topic's id, in Kafka's base64 form.
    package var topicID: String
    /// The highest leader epoch of the earlier topic's partitions. The new topic's epochs are higher, so the epochs that consumers remember
    /// stay valid.
    package var epoch: Int32

    package init(topicID: String, epoch: Int32) { (self.topicID, self.epoch) = (topicID, epoch) }

    /// - Returns: nil if the text is not of the form `TOPIC-ID:EPOCH`.
    package init?(_ text: String) {
        let parts = text.split(separator: ":", omittingEmptySubsequences: false)
        let isPlain = parts[0].utf8.allSatisfy {
            ($0 | 0x20 >= 0x61 && $0 | 0x20 <= 0x7A) || ($0 >= 0x30 && $0 <= 0x39) || $0 == 0x2D || $0 == 0x5F
        }
        guard parts.count == 2, parts[0].utf8.count == 22, isPlain, let epoch = Int32(parts[1]), epoch >= 0, epoch < .max / 2 else {
            return nil
        }
        self.init(topicID: String(parts[0]), epoch: epoch)
    }

    package var description: String { "\(topicID):\(epoch)" }
}
