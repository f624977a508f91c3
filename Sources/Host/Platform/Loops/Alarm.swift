import CLinuxEvents
import Environment
import Glibc
import NIOCore

/// A timer of the kernel. Any thread can move it without waking the thread that waits for it.
final class Alarm: Sendable {
    let descriptor: Int32

    init() {
        descriptor = timerfd_create(CLOCK_MONOTONIC, Int32(TFD_CLOEXEC))
        invariant(descriptor >= 0, "the system must provide timerfd (errno \(errno))")
    }

    deinit { close(descriptor) }

    /// Replaces the previous deadline.
    func set(_ deadline: NIODeadline) {
        let (seconds, nanoseconds) = max(1, Int(clamping: deadline.uptimeNanoseconds)).quotientAndRemainder(dividingBy: 1_000_000_000)
        var time = itimerspec(it_interval: timespec(), it_value: timespec(tv_sec: seconds, tv_nsec: nanoseconds))
        let status = timerfd_settime(descriptor, Int32(TFD_TIMER_ABSTIME), &time, nil)
        invariant(status == 0, "the system must set a timer (errno \(errno))")
    }

    /// Sleeps until the deadline, or until a signal arrives.
    func wait() {
        var expirations: UInt64 = 0
        let count = read(descriptor, &expirations, MemoryLayout<UInt64>.size)
        invariant(count >= 0 || errno == EINTR, "waiting for a timer must not fail (errno \(errno))")
    }
}
