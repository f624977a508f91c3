import DequeModule
import NIOCore

/// The sockets of a loop that have more to read. They take turns, in slices of time.
///
/// A small request needs several runs of its loop, and waits for one slice in each.
struct ReadBacklog<Socket> {
    private static var sliceMin: TimeAmount { .microseconds(200) }
    private static var sliceMax: TimeAmount { .milliseconds(4) }

    private var sockets: Deque<Socket> = []
    /// Since when the sockets have waited for a slice. Nil if none is scheduled or running.
    private var waitingSince: NIODeadline?

    /// - Returns: whether the caller must schedule a slice.
    mutating func add(_ socket: Socket, at now: NIODeadline) -> Bool {
        sockets.append(socket)
        guard waitingSince == nil else { return false }
        waitingSince = now
        return true
    }

    /// A slice grows with the wait for it, so that large transfers keep their share of a busy thread.
    func endOfSlice(beginningAt now: NIODeadline) -> NIODeadline {
        let waited = now - (waitingSince ?? now)
        return now + min(Self.sliceMax, max(Self.sliceMin, .nanoseconds(waited.nanoseconds / 2)))
    }

    mutating func take() -> Socket? { sockets.popFirst() }

    /// - Returns: whether the caller must schedule another slice.
    mutating func endSlice(at now: NIODeadline) -> Bool {
        waitingSince = sockets.isEmpty ? nil : now
        return !sockets.isEmpty
    }
}
