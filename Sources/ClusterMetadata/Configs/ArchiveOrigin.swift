/// The topic of an earlier cluster with whose archived records a new one begins: `archive.origin`.
public struct ArchiveOrigin: Hashable, Sendable, CustomStringConvertible {
    /// As Kafka writes it.
    public var topicID: String
    /// The newest leader epoch of the topic's partitions: those of the new one are later, so that consumers find that theirs are known.
    public var epoch: Int32

    public init(topicID: String, epoch: Int32) { (self.topicID, self.epoch) = (topicID, epoch) }

    /// nil if the text is none.
    public init?(_ text: String) {
        let parts = text.split(separator: ":", omittingEmptySubsequences: false)
        let isPlain = parts[0].utf8.allSatisfy {
            ($0 | 0x20 >= 0x61 && $0 | 0x20 <= 0x7A) || ($0 >= 0x30 && $0 <= 0x39) || $0 == 0x2D || $0 == 0x5F
        }
        guard parts.count == 2, parts[0].utf8.count == 22, isPlain, let epoch = Int32(parts[1]), epoch >= 0, epoch < .max / 2 else {
            return nil
        }
        self.init(topicID: String(parts[0]), epoch: epoch)
    }

    public var description: String { "\(topicID):\(epoch)" }
}
