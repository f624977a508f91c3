import CLinuxEvents
import Environment
import Glibc
import NIOCore

/// A change in the readiness of a socket. Each change is reported once (edge-triggered).
struct SocketEvent {
    /// The socket's number within its loop.
    var socket: UInt64
    var isReadable: Bool
    var isWritable: Bool
    /// The other end has closed or reset the connection.
    var hasEnded: Bool
    /// The connection was reset or has timed out, so nothing can be sent any more.
    var isBroken = false
    /// The other end has sent a byte of TCP's urgent data.
    var isUrgent = false
}

/// Waits for the sockets of all loops, for one deadline, and for wake-ups. Thread-safe.
final class Poller: Sendable {
    /// More events wait for the next call, so that the first clients of a burst get their responses before the last are read.
    private static let eventsMax = 64
    private static let socketBits: UInt64 = 48
    private static let noSocket = UInt64.max

    private let epoll = epoll_create1(Int32(EPOLL_CLOEXEC))
    /// Has the sockets of the urgent loop a second time, so that their events need not queue behind a burst of others.
    private let urgentEpoll = epoll_create1(Int32(EPOLL_CLOEXEC))
    private let urgentLoop: Int
    // Edge-triggered, so neither of these has to be read.
    private let bell = eventfd(0, Int32(EFD_CLOEXEC | EFD_NONBLOCK))
    private let alarm = Alarm()

    init(urgentLoop: Int) {
        self.urgentLoop = urgentLoop
        for descriptor in [bell, alarm.descriptor] {
            let status = add(descriptor, to: epoll, events: EPOLLIN.rawValue, key: Self.noSocket)
            invariant(status == 0, "the system must provide epoll, eventfd and timerfd (errno \(errno))")
        }
    }

    deinit { for descriptor in [epoll, urgentEpoll, bell] { close(descriptor) } }

    /// Reports the socket's events until it is closed, beginning with its current state.
    func watch(_ descriptor: Int32, as socket: UInt64, of loop: Int) throws(IOError) {
        let events = EPOLLIN.rawValue | EPOLLOUT.rawValue | EPOLLRDHUP.rawValue | EPOLLPRI.rawValue
        for epoll in loop == urgentLoop ? [epoll, urgentEpoll] : [epoll] {
            guard add(descriptor, to: epoll, events: events, key: UInt64(loop) << Self.socketBits | socket) == 0 else {
                throw IOError(errnoCode: errno, reason: "epoll_ctl")
            }
        }
    }

    /// Ends the current or the next wait.
    func wake() { eventfd_write(bell, 1) }

    /// Ends a wait at the deadline. Replaces the previous deadline.
    func wake(at deadline: NIODeadline) { alarm.set(deadline) }

    /// - Parameter waits: sleep until something happens.
    func poll(waits: Bool, into found: inout [(loop: Int, event: SocketEvent)]) {
        if poll(epoll, waits: waits, into: &found) == Self.eventsMax { _ = poll(urgentEpoll, waits: false, into: &found) }
    }

    private func poll(_ epoll: Int32, waits: Bool, into found: inout [(loop: Int, event: SocketEvent)]) -> Int {
        withUnsafeTemporaryAllocation(of: epoll_event.self, capacity: Self.eventsMax) { events in
            guard let base = events.baseAddress else { return 0 }
            let count = epoll_wait(epoll, base, Int32(Self.eventsMax), waits ? -1 : 0)
            invariant(count >= 0 || errno == EINTR, "waiting for sockets must not fail (errno \(errno))")
            for index in 0..<max(0, Int(count)) {
                let key = base[index].data.u64
                let flags = base[index].events
                guard key != Self.noSocket else { continue }
                let event = SocketEvent(
                    socket: key & (1 << Self.socketBits - 1), isReadable: flags & EPOLLIN.rawValue != 0,
                    isWritable: flags & EPOLLOUT.rawValue != 0,
                    hasEnded: flags & (EPOLLRDHUP.rawValue | EPOLLHUP.rawValue | EPOLLERR.rawValue) != 0,
                    isBroken: flags & (EPOLLHUP.rawValue | EPOLLERR.rawValue) != 0, isUrgent: flags & EPOLLPRI.rawValue != 0)
                found.append((Int(key >> Self.socketBits), event))
            }
            return Int(count)
        }
    }

    private func add(_ descriptor: Int32, to epoll: Int32, events: UInt32, key: UInt64) -> Int32 {
        var event = epoll_event(events: events | EPOLLET.rawValue, data: epoll_data_t(u64: key))
        return epoll_ctl(epoll, EPOLL_CTL_ADD, descriptor, &event)
    }
}
