/// What a ``WireReader`` accepts, checked before anything is allocated.
///
/// Requests from clients have limits. Stored data and messages between nodes have none, because earlier releases accepted longer strings.
public struct DecodingLimits: Sendable {
    /// The longest string that Kafka reads or writes, in any version of a message.
    public static let kafkaStringBytesMax = Int(Int16.max)

    /// Bytes of one string.
    public var stringBytesMax = Int.max
    /// Elements of one array.
    public var arrayElementsMax = Int.max
    /// Elements of all arrays and tagged sections together.
    public var elementsMax = Int.max

    /// No limits.
    public init() {}
}
