package import Environment
import Synchronization

/// A value that is read from files, and read again when they change. If the new files cannot be used, the previous value stays in use.
/// Thread-safe.
package final class ReloadedFiles<Value: Sendable>: Reloadable {
    /// Changed files that cannot be used.
    private struct Failure {
        var stamps: [FileStamp?]
        var cause: TLSProblem
        /// How many polls have found these same files.
        var polls = 0
    }

    private struct Progress {
        /// Of the files that the value is from, taken before they were read. Nil if no files are known to be usable.
        var stamps: [FileStamp?]?
        var failure: Failure?
        var loggedGeneration = 0
    }

    /// Unusable files are tried again after this many polls, because certificates become valid and expire without a change to any file.
    private static var pollsPerRetry: Int { 5 }

    private let name: String
    private let keeping: String
    private let paths: [String]
    private let load: @Sendable (_ current: Value?) throws -> Value
    private let reloaded: @Sendable (Value) -> String
    private let flaw: @Sendable (Value) -> NodeProblem?
    /// Held while the files are read. ``current`` does not wait for it.
    private let progress = Mutex(Progress())
    private let state = Mutex<(value: Result<Value, TLSProblem>, generation: Int)>((.failure(TLSProblem("not read yet")), 0))

    /// Reads the files; blocks on the disk. If they cannot be used, ``current`` has the reason.
    ///
    /// - Parameters:
    ///   - name: the setting or topic with which messages begin.
    ///   - keeping: says that the previous value stays in use, such as "keeping the current token".
    ///   - reloaded: describes a new value for the log. It must not reveal a secret.
    ///   - flaw: what is wrong with the value in use, if anything. Called at each poll.
    ///   - load: reads the files, and throws if their value must not replace the current one.
    package init(
        _ name: String, paths: [String], keeping: String, reloaded: @escaping @Sendable (Value) -> String = { _ in "reloaded" },
        flaw: @escaping @Sendable (Value) -> NodeProblem? = { _ in nil }, load: @escaping @Sendable (_ current: Value?) throws -> Value
    ) {
        self.name = name
        self.keeping = keeping
        self.paths = paths
        self.load = load
        self.reloaded = reloaded
        self.flaw = flaw
        progress.withLock { read(&$0, always: true) }
        state.withLock { $0.generation = 0 }
    }

    /// The value in use. It is a failure only if the files have never been usable. Never blocks on the disk.
    package var current: Result<Value, TLSProblem> { state.withLock { $0.value } }

    /// ``current``, after reading the files if they have changed since the last poll.
    package var latest: Result<Value, TLSProblem> {
        progress.withLock { read(&$0, always: false) }
        return current
    }

    package var subject: String { "\(name) (\(paths.joined(separator: ", ")))" }

    /// How often the value has been replaced.
    package var generation: Int { state.withLock { $0.generation } }

    @discardableResult
    package func refresh(always: Bool, at now: WallTime, log: (LogLevel, String) -> Void) -> NodeProblem? {
        progress.withLock { progress in
            let isRetryDue = progress.failure.map { $0.polls % Self.pollsPerRetry == Self.pollsPerRetry - 1 } ?? false
            read(&progress, always: always || isRetryDue)
            progress.failure?.polls += 1
            let (value, generation) = state.withLock { $0 }
            if generation != progress.loggedGeneration, case .success(let value) = value { log(.info, "\(name): \(reloaded(value))") }
            progress.loggedGeneration = generation
            return problem(value, progress.failure?.cause)
        }
    }

    private func problem(_ value: Result<Value, TLSProblem>, _ cause: TLSProblem?) -> NodeProblem? {
        switch (value, cause) {
        case (.success(let value), nil): flaw(value)
        case (.success, let cause?):
            NodeProblem(
                .reloadFailed, "\(name): \(keeping): \(cause)",
                remedy: "correct the file, or restore the previous one: the node reloads it at once. Do not restart the node until then. "
                    + "If the new file needs other settings, such as a password, restore the previous one, "
                    + "and restart with the new file under another path")
        case (.failure, let cause?):
            NodeProblem(.fileUnusable, "\(name): \(cause)", remedy: "correct the file: the node reloads it at once")
        case (.failure, nil): nil
        }
    }

    private func read(_ progress: inout Progress, always: Bool) {
        let stamps = paths.map(FileStamp.init)
        // A symbolic link may lead to the previous files again.
        if stamps == progress.stamps { progress.failure = nil }
        guard always || (stamps != progress.stamps && stamps != progress.failure?.stamps) else { return }
        var previous: Value?
        if case .success(let value) = current { previous = value }
        do {
            let value = try load(previous)
            state.withLock { $0 = (.success(value), $0.generation + 1) }
            progress.stamps = stamps
            progress.failure = nil
        } catch {
            let cause = error as? TLSProblem ?? TLSProblem("\(error)")
            if previous == nil { state.withLock { $0.value = .failure(cause) } }
            let polls = progress.failure.flatMap { $0.stamps == stamps ? $0.polls : nil } ?? 0
            progress.failure = Failure(stamps: stamps, cause: cause, polls: polls)
            // Files that seem unchanged can fail too, on SIGHUP. They stay a failure until they can be used.
            if stamps == progress.stamps { progress.stamps = nil }
        }
    }
}
