public import Environment
import Synchronization

/// Decides whether a node takes another client connection (`ConnectionLimits.connectionsMax`, `connectionsPerAddressMax`). Any thread.
public final class ConnectionRegistry: Sendable {
    public enum Admission: Hashable, Sendable, CustomStringConvertible {
        case admitted
        /// The node has as many as it may.
        case nodeFull(Int)
        /// The process has as many files and sockets open as it may, but for those that are kept for the node itself.
        case filesFull(Int)
        /// This address has as many as it may.
        case addressFull(Int)

        public var description: String {
            switch self {
            case .admitted: "admitted"
            case .nodeFull(let limit): "the node has reached its limit of \(limit) connections"
            case .filesFull(let limit):
                "the process may open \(limit) files and sockets, and the remaining ones are reserved for the node itself: raise the limit (ulimit -n, LimitNOFILE)"
            case .addressFull(let limit): "the client's address has reached its limit of \(limit) connections"
            }
        }
    }

    private let counts: Mutex<ConnectionCounts>
    private let lastOverflow = Mutex<(admission: Admission, at: Instant)?>(nil)

    public init(_ limits: ConnectionLimits) { counts = Mutex(ConnectionCounts(limits)) }

    /// Other limits from now on. Connections that are there stay.
    public func adopt(_ limits: ConnectionLimits) { counts.withLock { $0.limits = limits } }

    /// Connections now counted.
    public var count: Int { counts.withLock { $0.count } }

    /// Connections refused so far.
    public var refusals: Int { counts.withLock { $0.refusals } }

    /// Counts a connection from `address` if it may come in. Each one admitted is released once.
    /// - Parameter filesFull: how many files and sockets the process may have open, if it has no more for clients.
    public func admit(_ address: String, filesFull: Int? = nil) -> Admission { counts.withLock { $0.admit(address, filesFull: filesFull) } }

    /// Remembers a rejected connection for the health verdict. A limit for one address is the operator's policy, and does not count.
    public func note(rejected admission: Admission, at now: Instant) {
        switch admission {
        case .admitted, .addressFull: break
        case .nodeFull, .filesFull: lastOverflow.withLock { $0 = (admission, now) }
        }
    }

    /// The last connection that was rejected because the node was full.
    var overflow: (admission: Admission, at: Instant)? { lastOverflow.withLock { $0 } }

    public func release(_ address: String) { counts.withLock { $0.release(address) } }
}
