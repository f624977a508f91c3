public import Environment

/// The transport to the other nodes. Messages may be lost, duplicated, delayed and reordered. A full queue drops them.
public protocol PeerLinks: Sendable {
    /// Frames of one lane to one peer arrive in sending order, if they arrive. May be called from any thread, and never blocks.
    func send(_ frame: PeerFrame, to node: NodeID)

    /// Keeps back the control and bulk frames that the calling thread sends, until it calls ``releaseFrames()``. They then leave together,
    /// with one wake-up of the transport's thread.
    func holdFrames()

    func releaseFrames()

    /// Sets a node's address. Called again whenever the metadata may have changed it.
    func learn(_ node: NodeID, host: String, port: Int)

    /// Sets a node's address, unless one is set already.
    func learnIfUnknown(_ node: NodeID, host: String, port: Int)

    /// Sets the cluster's feature level. Nodes that do not support it are rejected.
    func agreed(featureLevel: FeatureLevel)

    /// The bytes waiting to be sent, summed over all nodes. May be read from any thread.
    var bytesQueued: Int { get }
}

extension PeerLinks {
    /// The default for transports without a queue.
    public var bytesQueued: Int { 0 }

    /// The default for transports without a thread of their own.
    public func holdFrames() {}

    public func releaseFrames() {}

    /// The default for transports that need no addresses.
    public func learn(_ node: NodeID, host: String, port: Int) {}

    public func learnIfUnknown(_ node: NodeID, host: String, port: Int) {}

    /// The default for transports that accept no new nodes.
    public func agreed(featureLevel: FeatureLevel) {}
}

/// A node without peers.
public struct NoPeers: PeerLinks {
    public init() {}
    public func send(_: PeerFrame, to _: NodeID) {}
}
