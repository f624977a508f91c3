/// A group as its coordinator lists it.
public struct GroupListing: Hashable, Sendable {
    public var id: String
    /// `Stable`, `Empty`, `PreparingRebalance`, ...; nil if the node is too old to report it.
    public var state: String?
    /// `classic` or `consumer` (KIP-848); nil if the node is too old to report it.
    public var type: String?
    /// `consumer`, `connect`, ...; empty for a group that never had members.
    public var protocolType: String
    /// The id of the coordinator node.
    public var coordinator: Int32
}
