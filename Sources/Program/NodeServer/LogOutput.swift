import Environment
import Gateway
import Glibc
import Logging
import NodeConfig
import Platform
import Synchronization

/// Where lines are written: standard error, or a file. `append` may block, so no event loop may call it.
final class LogOutput: Sendable {
    struct Failure: Error, CustomStringConvertible {
        var description: String
    }

    /// The node's log and the audit log share it, so that their lines do not mix.
    static let standardError = LogOutput(path: nil)

    private static let getPipeSize: Int32 = 1032  // F_GETPIPE_SZ

    private let path: String?
    /// Whether a failure has left an incomplete line.
    private let isMidLine = Mutex(false)

    init(path: String?) { self.path = path }

    /// Opens the file for each text, so that rotating it needs no signal.
    func append(_ text: String) throws(Failure) {
        // Without O_NONBLOCK, opening a named pipe would wait for a reader.
        let descriptor = path.map { open($0, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC | O_NONBLOCK, 0o640) } ?? STDERR_FILENO
        guard descriptor >= 0 else { throw failure(errno) }
        defer { if path != nil { close(descriptor) } }
        guard path == nil || fcntl(descriptor, F_SETFL, O_APPEND) == 0 else { throw failure(errno) }
        let code = isMidLine.withLock { Self.writeAll(text, to: descriptor, isMidLine: &$0) }
        if code != 0 { throw failure(code) }
    }

    /// Writes only to a pipe or socket that has room. A terminal does not report its room, and even `fstat` can hang on a file.
    /// - Returns: false if the write could have blocked, or has failed.
    static func appendAtOnce(_ text: String, to descriptor: Int32 = STDERR_FILENO, unreadPercentMax: Int) -> Bool {
        // The audit log's thread may be blocked while it holds the lock.
        let isWritten = standardError.isMidLine.withLockIfAvailable { isMidLine -> Bool in
            guard let unread = unreadPercent(of: descriptor), unread <= unreadPercentMax else { return false }
            // `poll` promises room for only `PIPE_BUF` bytes.
            var output = pollfd(fd: descriptor, events: Int16(POLLOUT), revents: 0)
            guard text.utf8.count < Int(PIPE_BUF), poll(&output, 1, 0) > 0 else { return false }
            return writeAll(text, to: descriptor, isMidLine: &isMidLine) == 0
        }
        return isWritten ?? false
    }

    /// - Returns: 0, or the error number.
    private static func writeAll(_ text: String, to descriptor: Int32, isMidLine: inout Bool) -> Int32 {
        var rest = Array((isMidLine ? "\n" + text : text).utf8)[...]
        while !rest.isEmpty {
            let count = rest.withUnsafeBytes { write(descriptor, $0.baseAddress, $0.count) }
            if count < 0, errno == EINTR { continue }
            guard count > 0 else { return count < 0 ? errno : EIO }
            isMidLine = rest[rest.startIndex + count - 1] != UInt8(ascii: "\n")
            rest = rest.dropFirst(count)
        }
        return 0
    }

    /// Like ``append(_:)``, but first waits while more than this share of a pipe or socket is unread. The rest is for more urgent text:
    /// a crashing thread writes its message directly, and the process would not end if that blocked.
    func append(_ text: String, unreadPercentMax: Int) throws(Failure) {
        while path == nil, let unread = Self.unreadPercent(of: STDERR_FILENO), unread > unreadPercentMax { usleep(2000) }
        try append(text)
    }

    /// How full the buffer of an output is; nil if it is neither a pipe nor a socket.
    private static func unreadPercent(of descriptor: Int32) -> Int? {
        var capacity = fcntl(descriptor, getPipeSize)
        let isPipe = capacity > 0
        var length = socklen_t(MemoryLayout<Int32>.size)
        guard isPipe || getsockopt(descriptor, SOL_SOCKET, SO_SNDBUF, &capacity, &length) == 0 else { return nil }
        var unread: Int32 = 0
        guard capacity > 0, ioctl(descriptor, UInt(isPipe ? FIONREAD : TIOCOUTQ), &unread) == 0 else { return nil }
        return Int(unread) * 100 / Int(capacity)
    }

    private func failure(_ code: Int32) -> Failure {
        Failure(description: "\(path ?? "standard error") cannot be written: \(String(cString: strerror(code)))")
    }
}

extension ServeOptions {
    /// Nil with `audit.events=none`.
    /// - Throws: if `audit.file` cannot be written.
    func openAuditLog() throws -> AuditLog? {
        guard !auditedEvents.isEmpty else { return nil }
        let output = auditFile.map { LogOutput(path: $0) } ?? .standardError
        do { if auditFile != nil { try output.append("") } } catch { throw ConfigurationError("\(OwnKey.auditFile.rawValue): \(error)") }
        return AuditLog(auditedEvents, node: node.id, limits: node.limits.audit, clock: MachineClock(), lane: LogLane(name: "audit")) {
            line in
            do { try output.append(line + "\n", unreadPercentMax: 25) } catch {
                // The counters end with the process, so the node's log keeps what the file lacks.
                if output !== LogOutput.standardError { try LogOutput.standardError.append(line + "\n", unreadPercentMax: 25) }
                throw error
            }
        }
    }
}

extension AuditLog {
    /// Runs until it is cancelled.
    func reportGapsPeriodically() async {
        while true {
            do { try await Task.sleep(for: .seconds(60)) } catch { return }
            reportGaps()
        }
    }

    /// Waits up to a second for the last events.
    func finish(logger: Logger) async {
        reportGaps()
        for _ in 0..<100 where !isIdle {
            do { try await Task.sleep(for: .milliseconds(10)) } catch { break }
        }
        if !isIdle { logger.warning("the last events of the audit log may be lost, because its output is too slow") }
    }
}
