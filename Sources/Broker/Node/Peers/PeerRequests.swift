import Coordination
import Environment
import NIOCore
import PeerCalls
import Replication
import Synchronization

/// Sends requests to other nodes, and matches responses to the calls that wait for them. Any thread.
final class PeerRequests: PeerClient {
    /// Lower numbers belong to requests to the controller.
    static let firstNumber: UInt64 = 1 << 63

    private struct PendingCall {
        var node: NodeID
        var failsWithNode: Bool
        /// Gets nil if no response will come.
        var complete: @Sendable (ByteBuffer?) -> Void
    }

    private struct State {
        var nextNumber = PeerRequests.firstNumber
        var pending: [UInt64: PendingCall] = [:]
    }

    private let environment: any NodeEnvironment
    private let peers: any PeerLinks
    private let state = Mutex(State())

    init(_ environment: any NodeEnvironment, _ peers: any PeerLinks) {
        self.environment = environment
        self.peers = peers
    }

    func send<Call: PeerCall>(_ call: Call, to node: NodeID, done: @escaping @Sendable (Call.Response?) -> Void) -> @Sendable () -> Void {
        let pending = PendingCall(node: node, failsWithNode: Call.failsWithNode) { [environment] bytes in
            guard let bytes else { return done(nil) }
            do throws(EntryCodingError) {
                done(.some(try Call.decodeResponse(bytes)))
            } catch {
                environment.log(.debug, "cannot decode a response from node \(node): \(error)")
                done(nil)
            }
        }
        let number = state.withLock { state in
            defer { state.nextNumber += 1 }
            state.pending[state.nextNumber] = pending
            return state.nextNumber
        }
        peers.send(PeerFrame(notes: [.request(number: number, call.encodedRequest())]), to: node)
        return { [self] in _ = remove(number) }
    }

    func notify(_ node: NodeID, of notification: some PeerNotification) {
        peers.send(PeerFrame(notes: [.request(number: 0, notification.encodedRequest())]), to: node)
    }

    /// Passes a response to its caller, unless the call was cancelled.
    func complete(_ number: UInt64, with response: ByteBuffer) { remove(number)?.complete(response) }

    /// Fails the calls that do not wait for a node that has become unresponsive.
    func failCalls(to node: NodeID) {
        let failed = state.withLock { state in
            let numbers = state.pending.filter { $0.value.node == node && $0.value.failsWithNode }.keys.sorted()
            return numbers.compactMap { state.pending.removeValue(forKey: $0) }
        }
        for call in failed { call.complete(nil) }
    }

    private func remove(_ number: UInt64) -> PendingCall? { state.withLock { $0.pending.removeValue(forKey: number) } }
}

/// Sends requests to any node of the cluster: to other nodes over the network, and to this node straight to the handler.
struct NodePeerClient: PeerClient {
    let own: NodeID
    let remote: PeerRequests
    let handlers: PeerHandlerTable

    func send<Call: PeerCall>(_ call: Call, to node: NodeID, done: @escaping @Sendable (Call.Response?) -> Void) -> @Sendable () -> Void {
        guard node == own else { return remote.send(call, to: node, done: done) }
        handlers.handleLocally(call, on: own) { done(.some($0)) }
        return {}
    }

    func notify(_ node: NodeID, of notification: some PeerNotification) {
        if node == own { handlers.handleLocally(notification, on: own) } else { remote.notify(node, of: notification) }
    }
}
