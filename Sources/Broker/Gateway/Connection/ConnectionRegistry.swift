package import Environment
import Synchronization

/// Enforces a node's connection limits (`ConnectionLimits.connectionsMax`, `connectionsPerAddressMax`) and its listeners'. Any thread.
package final class ConnectionRegistry: Sendable {
    /// A listener's own `max.connections`.
    package struct ListenerLimit: Hashable, Sendable {
        let name: ListenerName
        let connectionsMax: Int

        package init(_ name: ListenerName, connectionsMax: Int) {
            self.name = name
            self.connectionsMax = connectionsMax
        }
    }

    package enum Admission: Hashable, Sendable, CustomStringConvertible {
        case admitted
        /// The node has reached its connection limit.
        case nodeFull(Int)
        /// The listener has reached its connection limit.
        case listenerFull(ListenerLimit)
        /// The process has used all its file descriptors, except those reserved for the node itself.
        case filesFull(Int)
        /// The client's address has reached its connection limit.
        case addressFull(Int)

        package var description: String {
            switch self {
            case .admitted: "admitted"
            case .nodeFull(let limit): "the node has reached its limit of \(limit) connections"
            case .listenerFull(let limit): "listener \(limit.name) has reached its limit of \(limit.connectionsMax) connections"
            case .filesFull(let limit):
                "the process may open \(limit) files and sockets, and the remaining ones are reserved for the node itself: raise the limit (ulimit -n, LimitNOFILE)"
            case .addressFull(let limit): "the client's address has reached its limit of \(limit) connections"
            }
        }
    }

    private let counts: Mutex<ConnectionCounts>
    private let lastOverflow = Mutex<(admission: Admission, at: Instant)?>(nil)

    package init(_ limits: ConnectionLimits) { counts = Mutex(ConnectionCounts(limits)) }

    /// Applies new limits. Existing connections stay open.
    package func adopt(_ limits: ConnectionLimits) { counts.withLock { $0.limits = limits } }

    /// The number of open connections.
    package var count: Int { counts.withLock { $0.count } }

    /// The number of connections rejected so far.
    package var refusals: Int { counts.withLock { $0.refusals } }

    /// Counts a connection from `address`, unless a limit is reached. Release each admitted connection once.
    /// - Parameters:
    ///   - address: nil until a proxy has named the client. Only the limits of the node and the listener apply then.
    ///   - listener: nil if the listener has no limit of its own.
    ///   - filesFull: the process's limit of open files, if none are left for clients; otherwise nil.
    package func admit(_ address: String?, on listener: ListenerLimit? = nil, filesFull: Int? = nil) -> Admission {
        counts.withLock { $0.admit(address, on: listener, filesFull: filesFull) }
    }

    /// Remembers a rejected connection for the health verdict. A limit for one address is the operator's policy, and does not count.
    package func note(rejected admission: Admission, at now: Instant) {
        switch admission {
        case .admitted, .addressFull: break
        case .nodeFull, .listenerFull, .filesFull: lastOverflow.withLock { $0 = (admission, now) }
        }
    }

    package func release(_ address: String?, on listener: ListenerLimit? = nil) { counts.withLock { $0.release(address, on: listener) } }
}

extension ConnectionRegistry: ProblemSource {
    /// How long a rejected connection is reported. A command's own connection proves that the node is not full at that very moment.
    private static let overflowReported: Duration = .seconds(60)

    func problems(given inputs: HealthInputs) -> [NodeProblem] {
        guard let (admission, at) = lastOverflow.withLock({ $0 }), inputs.now - at < Self.overflowReported else { return [] }
        return [
            NodeProblem(
                .limitReached, "it has rejected client connections in the last minute: \(admission)",
                remedy: "raise `max.connections` or the open file limit, or find the clients that open so many connections")
        ]
    }
}
