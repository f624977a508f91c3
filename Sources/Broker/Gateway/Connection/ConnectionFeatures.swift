import Authorization
import Environment

// What the gateway's features store for each connection. Consumer groups store a `GroupSession`.

/// The SASL exchange of a connection, and the permissions of its principal.
struct ConnectionAuthentication {
    /// A login is as large as the rest of a connection, and many connections have none.
    private final class Stored {
        let login: Login

        init(_ login: Login) { self.login = login }
    }

    private var stored: Stored?
    /// Nil if the listener does not use SASL.
    var login: Login? {
        get { stored?.login }
        set { stored = newValue.map(Stored.init) }
    }
    /// The principal's permissions under one version of the ACLs.
    var cachedRights: (version: UInt64, rights: Rights)?

    /// Whether the listener uses SASL and the client has not completed its first authentication.
    var isPending: Bool { !(login?.hasEnded ?? true) }

    /// Whether a worker thread is verifying a token. Further requests wait for the result.
    var isVerifying: Bool { login?.isVerifying ?? false }
}

/// The quotas of a connection's client, and how long the connection is throttled (KIP-219).
struct ConnectionQuotas {
    /// The limits that applied to the latest request.
    var cached: ClientQuotas?
    /// No further request starts before this time. Nil if the connection is not throttled.
    private(set) var throttledUntil: Instant?

    var isThrottled: Bool { throttledUntil != nil }

    /// Throttles the connection until `end`, unless it is throttled for longer already.
    mutating func throttle(until end: Instant) { throttledUntil = max(throttledUntil ?? end, end) }

    /// Ends the throttling earlier, because a quota was raised or removed.
    mutating func shortenThrottle(to end: Instant) { throttledUntil = throttledUntil.map { min($0, end) } }

    /// - Returns: whether the throttling has ended with this call, so that the connection may resume.
    mutating func expireThrottle(at now: Instant) -> Bool {
        guard let end = throttledUntil, now >= end else { return false }
        throttledUntil = nil
        return true
    }
}

/// What the Fetch requests of a connection need to know about that connection.
package struct ConnectionFetches {
    private enum State {
        case neverFetched
        case fetching
        /// The next Fetch response must make the client refresh its metadata.
        case refreshDue
    }

    private var state = State.neverFetched
    /// The newest request other than a Fetch.
    private var newestOtherRequest: ResponseSlot?

    var hasFetched: Bool { state != .neverFetched }
    package var isMetadataRefreshDue: Bool { state == .refreshDue }

    package mutating func noteFetch() {
        if state == .neverFetched { state = .fetching }
    }

    mutating func noteOtherRequest(in slot: ResponseSlot) { newestOtherRequest = slot }

    /// Whether a request other than a Fetch waits for the response in `slot` to be sent.
    func hasOtherRequest(after slot: ResponseSlot) -> Bool { newestOtherRequest.map { $0 > slot } ?? false }

    /// Does nothing on a connection that has never fetched.
    mutating func requireMetadataRefresh() {
        if state == .fetching { state = .refreshDue }
    }

    package mutating func noteMetadataRefreshSent() {
        if state == .refreshDue { state = .fetching }
    }
}

/// How the Produce requests of a connection are validated.
struct ConnectionProduces {
    /// Set while later requests wait for a worker thread to validate a Produce request.
    var backlog: RequestBacklog?
    /// Whether the last Produce request decompressed to more than a core accepts in one turn.
    var expectsLargeBatches = false
}
