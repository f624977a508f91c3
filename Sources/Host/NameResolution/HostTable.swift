import Dispatch
package import NIOCore
import Synchronization

/// Resolves each host name independently of all others, and remembers its last addresses for when DNS fails. Thread-safe.
///
/// NIO's own resolver has one serial queue per event loop, on which a name that gets no response delays all other names.
package final class HostTable: Sendable {
    /// The addresses have port 0.
    package typealias Outcome = Result<[SocketAddress], HostLookupError>

    package static let shared = HostTable { SystemLookup.addresses(of: $0) }

    /// The names whose addresses are remembered. At the limit, a new name replaces an arbitrary one.
    private static let namesMax = 4096

    private struct State {
        var known: [String: [SocketAddress]] = [:]
        /// The callers of each running look-up, by ticket.
        var waiting: [String: [Int: @Sendable (Outcome) -> Void]] = [:]
        var lastTicket = 0
    }

    private let lookUp: @Sendable (String) -> Outcome
    private let state = Mutex(State())

    /// - Parameter lookUp: may block.
    package init(lookUp: @escaping @Sendable (String) -> Outcome) { self.lookUp = lookUp }

    func lastAddresses(of host: String) -> [SocketAddress]? { state.withLock { $0.known[host] } }

    /// Starts a look-up, or joins the running one, so that a name blocks at most one thread.
    /// - Parameter done: runs under the table's lock, and therefore never after ``cancel(_:of:)`` has returned.
    /// - Returns: the ticket with which to cancel.
    func resolve(_ host: String, done: @escaping @Sendable (Outcome) -> Void) -> Int {
        let (ticket, isFirst) = state.withLock { state in
            let isFirst = state.waiting[host] == nil
            state.lastTicket += 1
            state.waiting[host, default: [:]][state.lastTicket] = done
            return (state.lastTicket, isFirst)
        }
        // A serial queue gets a thread at once. The global queue has only one thread per processor.
        if isFirst { DispatchQueue(label: "dns").async { self.finish(host, self.lookUp(host)) } }
        return ticket
    }

    /// The look-up continues, and its result is remembered for the next caller.
    func cancel(_ ticket: Int, of host: String) { state.withLock { $0.waiting[host]?[ticket] = nil } }

    private func finish(_ host: String, _ outcome: Outcome) {
        state.withLock { state in
            switch outcome {
            case .success(let addresses):
                if state.known[host] == nil, state.known.count >= Self.namesMax { _ = state.known.popFirst() }
                state.known[host] = addresses
            // The address of a name that no longer exists may belong to another machine by now.
            case .failure(let error): if !error.isTemporary { state.known[host] = nil }
            }
            for (_, done) in state.waiting.removeValue(forKey: host) ?? [:] { done(outcome) }
        }
    }
}
