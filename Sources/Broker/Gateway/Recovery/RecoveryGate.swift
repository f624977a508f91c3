import Environment
import KafkaMessages
import KafkaProtocol
import Synchronization

/// Lets an operator reach a node that is not ready for clients, while it waits for a majority or `martlet cluster recover`. Any thread.
///
/// Such a node has no metadata, or has metadata that no majority can confirm. It therefore serves no records, offsets or settings.
package final class RecoveryGate: Sendable {
    private let isRestricted = Atomic<Bool>(false)
    private let lost = Mutex<LostMajority?>(nil)
    private let reason = Mutex<String?>(nil)

    /// Set while the metadata is known to have lost its majority.
    package var lostMajority: LostMajority? {
        get { lost.withLock { $0 } }
        set { lost.withLock { $0 = newValue } }
    }

    /// Why a restricted node accepts no clients, unless it knows of a ``lostMajority``.
    package var obstacle: String? {
        get { reason.withLock { $0 } }
        set { reason.withLock { $0 = newValue } }
    }

    /// Call with `true` before the listeners open early, and with `false` when the node is ready.
    package func restrict(_ isRestricted: Bool) { self.isRestricted.store(isRestricted, ordering: .releasing) }

    /// Serves or rejects a request to a restricted node.
    /// - Returns: false if the request's own handler is to serve it.
    func intercepts(_ request: Request, on node: NodeID) -> Bool {
        guard isRestricted.load(ordering: .acquiring), request.apiKey != .apiVersions else { return false }
        let lost = lostMajority
        if let lost, request.apiKey == .describeQuorum {
            // Not authorized: a node without metadata has no ACLs. The response holds only node ids and an address, as Metadata does.
            request.respond(lost.quorumResponse(for: request))
            return true
        }
        if request.apiKey == .describeQuorum, let obstacle {
            request.respond(
                DescribeQuorumResponse.with {
                    $0.errorCode = .leaderNotAvailable
                    $0.errorMessage = obstacle
                })
            return true
        }
        if lost?.survivor == node, Self.recoveryAPIs.contains(request.apiKey) { return false }
        request.connection.close(.awaitingRecovery)
        return true
    }

    private static let recoveryAPIs: Set<ApiKey> = [.saslHandshake, .saslAuthenticate, .electLeaders]
}
