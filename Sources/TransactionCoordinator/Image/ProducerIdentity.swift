/// A producer id and its epoch. A later producer with the same transactional id fences this one by using a higher epoch (KIP-98).
public struct ProducerIdentity: Hashable, Sendable {
    public var id: Int64
    public var epoch: Int16

    public init(id: Int64, epoch: Int16) {
        self.id = id
        self.epoch = epoch
    }

    /// Whether the epochs are exhausted. `Int16.max` is never given to a producer: it is reserved for ending the last epoch's transaction.
    var isLast: Bool { epoch >= .max - 1 }
    /// The same id with the next epoch.
    var next: ProducerIdentity { ProducerIdentity(id: id, epoch: epoch == .max ? .max : epoch + 1) }
}
