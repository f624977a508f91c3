import Foundation
import KafkaClient
import NodeConfig

/// A running restart command. It has its own session and is never killed, not even by Ctrl-C: an interrupted command could leave a node
/// stopped or half installed. Foundation's `Process` cannot start a session.
struct RestartProcess {
    /// `POSIX_SPAWN_SETSID`, which glibc declares only with `_GNU_SOURCE`.
    private static let newSession: Int32 = 0x80
    /// The outer shell has the locked file as its input. So the lock lasts as long as the command, and no node that the command starts
    /// inherits it.
    private static let wrapper = #"(/bin/sh -c "$1" </dev/null >&2); exit $?"#

    private var id: pid_t = 0
    private var last = UpgradeCourse.CommandState.running

    init(_ line: String, holding file: UpgradeFile) throws {
        var actions = posix_spawn_file_actions_t()
        var attributes = posix_spawnattr_t()
        posix_spawn_file_actions_init(&actions)
        posix_spawnattr_init(&attributes)
        let arguments = (["sh", "-c", Self.wrapper, "sh", line] as [String]).map { strdup($0) }
        let variables = ProcessInfo.processInfo.environment.map { strdup("\($0.key)=\($0.value)") }
        defer {
            posix_spawn_file_actions_destroy(&actions)
            posix_spawnattr_destroy(&attributes)
            for text in arguments + variables { free(text) }
        }
        posix_spawn_file_actions_adddup2(&actions, file.handle.fileDescriptor, STDIN_FILENO)
        for name in try FileManager.default.contentsOfDirectory(atPath: "/proc/self/fd") {
            if let descriptor = Int32(name), descriptor > STDERR_FILENO { posix_spawn_file_actions_addclose(&actions, descriptor) }
        }
        // This thread blocks signals. A node that inherited the mask would not receive its next SIGTERM.
        var signals = sigset_t()
        sigemptyset(&signals)
        posix_spawnattr_setsigmask(&attributes, &signals)
        sigfillset(&signals)
        posix_spawnattr_setsigdefault(&attributes, &signals)
        posix_spawnattr_setflags(&attributes, Int16(Self.newSession | POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF))
        let code = posix_spawn(&id, "/bin/sh", &actions, &attributes, arguments + [nil], variables + [nil])
        guard code == 0 else { throw KafkaClientError.invalid("cannot run /bin/sh: \(FileProblem.system(code))") }
    }

    mutating func state() -> UpgradeCourse.CommandState {
        guard last == .running else { return last }
        var status: Int32 = 0
        switch waitpid(id, &status, WNOHANG) {
        case 0: break
        case -1: last = .failed("cannot be waited for: \(FileProblem.system(errno))")
        case _ where status == 0: last = .succeeded
        default: last = .failed(status & 0x7F == 0 ? "exited with status \(status >> 8)" : "was killed by signal \(status & 0x7F)")
        }
        return last
    }

    /// For an operator who may have to end it; nil if it has ended.
    var reminder: String? { last == .running ? "its restart command is still running; to stop it: kill -- -\(id)" : nil }
}
