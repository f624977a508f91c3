public import Environment

/// The replicated state of a coordinator shard. Only ``replay(_:)`` changes it, so it is equal on all nodes that replayed the same records.
public protocol CoordinatorImage: Sendable {
    associatedtype Record: CoordinatorRecord

    /// Creates the empty image.
    init()

    /// The highest feature level that anything in the image requires. The image is never encoded in an older version, or a node that has
    /// not learned the cluster's level yet would lose the newer fields. The level is not replicated state: the host maintains it, and the
    /// image's encoder and decoder use it.
    var featureLevel: FeatureLevel { get set }

    /// Applies a committed (or, on a leader's pending image, a proposed) record. Reads nothing but the record and the image.
    mutating func replay(_ record: Record)

    /// Encodes the image in the version of the writer's feature level or its own, whichever is higher. Equal images give equal bytes.
    func encode(into writer: inout EntryWriter)

    /// - Throws: when the bytes are damaged or were written by a newer Martlet.
    init(from reader: inout EntryReader) throws(EntryCodingError)

    /// The record that an unclean election logs before the shard serves again; nil if there is none.
    static func recordOfUncleanElection(at time: WallTime) -> Record?
}

extension CoordinatorImage {
    public static func recordOfUncleanElection(at time: WallTime) -> Record? { nil }
}

/// One replicated state change. Its encoding starts with its kind (UInt8) and the version (UInt8) for the writer's feature level. Replaying
/// an unknown kind or version is a fatal error.
public protocol CoordinatorRecord: Sendable {
    func encode(into writer: inout EntryWriter)
    init(from reader: inout EntryReader) throws(EntryCodingError)
}
