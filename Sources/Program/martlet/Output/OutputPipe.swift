import Foundation
import KafkaClient
import NIOCore

/// Standard output as a pipe, for a command that commits or acknowledges what it prints.
///
/// A write only proves that the kernel has the bytes, and a reader such as `head` drops what it has read ahead. So the pipe holds one
/// record at a time, and the record counts when the reader has taken it.
final class OutputPipe {
    private static let setSize: Int32 = 1031  // F_SETPIPE_SZ
    private static let getSize: Int32 = 1032  // F_GETPIPE_SZ
    /// A pipe of one page is writable exactly when it is empty, so `poll` can wait for that.
    private static let pageBytes = 4096
    /// How long a wait may block the thread, which the group's heartbeats share.
    private static let blockingMilliseconds: Int32 = 2
    private static let checkpointInterval: Duration = .milliseconds(500)

    private let formerSize: Int32
    private var lastCheckpoint = ContinuousClock.now

    /// Nil if standard output is no pipe, or is Docker's, for which ``Console`` awaits receipts.
    init?() {
        formerSize = fcntl(STDOUT_FILENO, Self.getSize)
        guard formerSize > 0, Console.receipts == nil else { return nil }
        // If this fails, the waits are only slower.
        _ = fcntl(STDOUT_FILENO, Self.setSize, Int32(Self.pageBytes))
    }

    /// The next command may write to the same pipe.
    deinit { if formerSize > 0 { _ = fcntl(STDOUT_FILENO, Self.setSize, formerSize) } }

    /// - Throws: if the reader has closed the pipe.
    func requireOpen() throws(Console.Failure) {
        if events(waiting: 0) & POLLERR != 0 { throw Self.failure(EPIPE) }
    }

    /// Returns when the reader has taken all of the record.
    ///
    /// - Parameter checkpoint: is called about twice a second, to save the progress so far. It returns whether to write more records,
    ///   and ends the wait by throwing.
    /// - Returns: false if the checkpoint declined before any of the record was written.
    /// - Throws: ``Console/Failure`` if the reader has closed the pipe before that. A `CancellationError` leaves no partial record.
    func handOver(_ record: ByteBuffer, checkpoint: () async throws -> Bool) async throws -> Bool {
        guard try await runIfDue(checkpoint) else { return false }
        var rest = record
        while let page = rest.readBytes(length: min(rest.readableBytes, Self.pageBytes)), !page.isEmpty {
            if let failure = Console.failure(writing: Data(page)) { throw failure }
            var pause = Duration.microseconds(100)
            while try !isEmptied() {
                try await Task.sleep(for: pause)
                pause = min(pause + pause, .milliseconds(20))
                // A reader that keeps up is not interrupted with a record in the pipe.
                guard pause == .milliseconds(20) else { continue }
                do { _ = try await runIfDue(checkpoint) } catch is CancellationError where rest.readableBytes > 0 {
                    throw KafkaClientError.invalid("interrupted: the last record in the output is incomplete, and will be delivered again")
                }
            }
        }
        return true
    }

    private func runIfDue(_ checkpoint: () async throws -> Bool) async throws -> Bool {
        guard ContinuousClock.now - lastCheckpoint >= Self.checkpointInterval else { return true }
        let wantsMore = try await checkpoint()
        await Task.yield()
        lastCheckpoint = .now
        return wantsMore
    }

    private func isEmptied() throws(Console.Failure) -> Bool {
        // In this order, a reader that takes the record and then closes the pipe has taken it.
        let isClosed = events(waiting: Self.blockingMilliseconds) & POLLERR != 0
        var unread: Int32 = 0
        guard ioctl(STDOUT_FILENO, UInt(FIONREAD), &unread) == 0 else { throw Self.failure(errno) }
        if unread > 0, isClosed { throw Self.failure(EPIPE) }
        return unread == 0
    }

    /// None if a signal interrupts the wait.
    private func events(waiting milliseconds: Int32) -> Int32 {
        var output = pollfd(fd: STDOUT_FILENO, events: Int16(POLLOUT), revents: 0)
        return poll(&output, 1, milliseconds) > 0 ? Int32(output.revents) : 0
    }

    private static func failure(_ code: Int32) -> Console.Failure {
        Console.Failure(cause: NSError(domain: NSPOSIXErrorDomain, code: Int(code)))
    }
}
