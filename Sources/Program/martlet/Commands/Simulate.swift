import ArgumentParser
import Foundation
import SimulateOptions

/// Replaces this process with the simulator's program, which is installed next to this one.
struct Simulate: ParsableCommand {
    static let configuration = CommandConfiguration(abstract: SimulateOptions.abstract, discussion: SimulateOptions.discussion)

    /// Declared for the help and the shell completions. The simulator parses them again.
    @OptionGroup var options: SimulateOptions

    /// The status of a shell for a command that cannot be run. The lower ones report what a simulation found.
    private static let cannotRun = ExitCode(127)

    func run() throws {
        let directory = URL(fileURLWithPath: "/proc/self/exe").resolvingSymlinksInPath().deletingLastPathComponent()
        let program = directory.appendingPathComponent("martlet-simulator").path
        let arguments = [program] + CommandLine.arguments.dropFirst().drop { $0 != Self._commandName }.dropFirst()
        // The threads of Swift's concurrency block most signals, and the new program would inherit that.
        var noSignals = sigset_t()
        sigemptyset(&noSignals)
        pthread_sigmask(SIG_SETMASK, &noSignals, nil)
        execv(program, arguments.map { strdup($0) } + [nil])
        let cause = String(cString: strerror(errno))
        Console.note(
            "Error: cannot run the simulator, \(program): \(cause). The packages install it next to martlet. "
                + "In a clone, `scripts/build programs` builds both, and so does `scripts/build quick all`, without optimisation")
        throw Self.cannotRun
    }
}
